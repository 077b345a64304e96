package javacluster.loops;

import javacluster.internal.Loops;
import jdk.internal.vm.annotation.Hidden;
import jdk.internal.vm.annotation.Stable;

/**
 * The class that the checks in a program's loops call ({@code LoopRewriter}).
 *
 * <p>It has a package of its own, because the launcher exports that package to the program. Its constants are the format
 * that the compiler and the launcher share. A check's <i>plan</i> is a text with these words: the loop's number, its
 * line, the sum of the program's facts, and a word for each value. Such a word is the value's role, followed by the
 * variable's name if the explanation shows it. For example, the plan {@code 1 7 0 vlow vhigh v} has three values.
 */
public final class LoopWatch {
    public static final String PACKAGE = "javacluster.loops";

    /** The rounds between two calls. With a prime number, a variable that changes in short cycles never seems constant. */
    public static final int STRIDE = 127;

    // The facts about a program; LoopFacts describes them.
    public static final int HANDLES_TIMEOUTS = 1;
    public static final int SURVIVES_FULL_HEAP = 2;
    public static final int STARTS_THREADS = 4;
    public static final int KEEPS_STATE = 8;

    // The roles of values; LoopState describes them.
    public static final char VALUE = 'v';
    public static final char IDENTITY = 'i';
    public static final char COLLECTION = 'c';
    public static final char COLLECTION_OF_VALUES = 'e';
    public static final char STREAM = 's';
    public static final char CONSTANT = 'k';

    /**
     * Once this is true, the JIT compilers treat it as a constant, and remove the checks. It is reset for the next test,
     * and code that is compiled by then stays without checks.
     */
    @Stable
    public static boolean isOff;

    /** The rounds of all loops together until the checks are switched off. */
    public static int roundsLeft;

    private LoopWatch() {}

    /**
     * Takes a sample of a loop's deciding values. Does not return if the loop is endless.
     *
     * @param rounds since the loop began, or ran an opaque statement
     */
    @Hidden
    public static void check(int rounds, String plan, Object[] values) {
        if (roundsLeft < 0) {
            isOff = true;
            return;
        }
        try {
            Loops.sample(rounds, plan, values);
        } catch (LinkageError unusable) {
            isOff = true;  // an earlier check had no stack or heap to initialise a class
        }
    }
}
