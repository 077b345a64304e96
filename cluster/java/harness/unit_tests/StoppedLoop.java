package javacluster.tests;

import java.util.function.IntFunction;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestIdentifier;

/** The failure of a test in which the launcher has proved a loop endless, and has stopped it ({@code Loops.java}). */
final class StoppedLoop extends Error {
    private static final long serialVersionUID = 1;

    // The kinds of code that can run next.
    private static final int NO_TEST = 0;
    private static final int INVOCATION = 1;
    private static final int WHOLE_TEST = 2;

    /** Takes what runs next, and returns the proof from what ran before, or null. */
    static IntFunction<String> launcher;

    /** The frames of the tests and the program, from the loop on. */
    final String stack;

    private StoppedLoop(String explanation, String stack) {
        super(explanation, null, false, false);
        this.stack = stack;
    }

    /** Notes a start. {@code test} is null for a container, and for an invocation that JUnit has added. */
    static void begin(TestIdentifier at, Result test) {
        boolean isWhole = test != null && !test.isSplit;
        launcher.apply(!at.isTest() ? NO_TEST : isWhole ? WHOLE_TEST : INVOCATION);
    }

    /** Notes an end, and returns the result that counts. */
    static TestExecutionResult judge(TestExecutionResult reported) {
        String proof = launcher.apply(NO_TEST);
        if (proof == null) {
            return reported;
        }
        int end = proof.indexOf('\n');
        return TestExecutionResult.failed(new StoppedLoop(proof.substring(0, end), proof.substring(end + 1)));
    }
}
