package javacluster.internal;

import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import javacluster.loops.LoopWatch;

/**
 * Proves that a loop of the running program is endless, and stops it ({@code docs/internals/endless-loops.md}).
 *
 * <p>A proof is the second repetition of a loop's deciding values, with no other thread of the program at either. The
 * first repetition proves nothing, because a thread may have changed a field during it, and may have ended since.
 */
public final class Loops {
    /** The rounds of all loops for which a run or a unit test has checks. They take a few milliseconds. */
    private static final int ROUNDS = 250_000;

    /** The kind of the record with a proof, as in {@code protocol.py}. */
    private static final int RECORD = 'N';

    // The kinds of code that the driver of unit tests runs, as in StoppedLoop.java.
    private static final int NO_TEST = 0;
    private static final int WHOLE_TEST = 2;

    /** JUnit's threads need a moment to begin waiting, or to end. A repeating loop waits for them this often. */
    private static final int WAITS_MAX = 50;

    private static final long WAIT_NS = 2_000_000;

    /** Where the program runs. */
    enum Setting { OWN_JVM, SHARED_JVM, UNIT_TESTS, PROTECTED_TESTS }

    /** How a proof stops a loop. */
    private enum Stop { NOT_AT_ALL, END_RUN, FAIL_TEST }

    private static boolean isEnabled;
    private static volatile Loops current;

    private final Map<String, LoopPeriod> periods = new HashMap<>();
    private final LoopThreads threads = new LoopThreads();
    private final InputStream in = System.in;
    private final PrintStream out = System.out;
    private final PrintStream err = System.err;
    private final Setting setting;
    private int part = NO_TEST;
    private int waits;
    private String proof;

    /** Whether {@link #proof} replaces a time limit that would have ended the JVM. */
    private boolean isProofOfMain;

    private Loops(Setting setting) {
        this.setting = setting;
    }

    /** Prepares the JVM for classes that have checks. These stay off unless {@link #begin} follows. */
    static void enable() throws ReflectiveOperationException {
        isEnabled = true;
        LoopWatch.isOff = true;
        Host.exportToPrograms(LoopWatch.PACKAGE);
        Class.forName(LoopWatch.class.getName(), true, ClassLoader.getSystemClassLoader());  // while there is stack
        initialiseClasses();
    }

    /**
     * Initialises the classes that a check uses. If a check did so without enough stack or heap, such a class would stay
     * unusable for the program too. This call also puts them into the CDS archive. Linking a class from elsewhere takes an
     * identity hash code, and so changes the order of the program's later hash tables.
     */
    private static void initialiseClasses() {
        new LoopPeriod("0 0 0");
        Byte.valueOf((byte) 0);
        Character.valueOf('0');
        Long.valueOf(0);
        Short.valueOf((short) 0);
        Thread.currentThread().getState();
        LockSupport.unpark(null);
    }

    /** Starts the checks. The program's main thread calls this, once its standard streams are connected. */
    static void begin(Setting setting) {
        if (isEnabled) {
            current = new Loops(setting);
            switchOn();
        }
    }

    private static void switchOn() {
        LoopWatch.roundsLeft = ROUNDS;
        LoopWatch.isOff = false;
    }

    /** See {@link LoopWatch#check}. */
    public static void sample(int rounds, String plan, Object[] values) {
        current.take(rounds, plan, values);
    }

    private synchronized void take(int rounds, String plan, Object[] values) {
        if (hasSecurityManager()) {
            periods.clear();  // a missed sample may hide a restart
            return;
        }
        LoopPeriod period = periods.get(plan);
        if (period == null) {
            period = new LoopPeriod(plan);
            periods.put(plan, period);
        }
        if (!period.repeats(rounds, values)) {
            return;
        }
        Stop stop = chooseStop(period);
        if (rounds < period.ignoredRounds) {
            period.save(values, false);
        } else if (stop == Stop.NOT_AT_ALL || !period.usesPlainObjects(values, out, err) || !isAlone(period)) {
            period.ignoredRounds = 2 * rounds;
            period.save(values, false);
        } else if (!period.isConfirming) {
            period.save(values, true);
        } else {
            stop(stop, period.explain(values).concat("\n").concat(LoopExplanation.describeStack()));
        }
    }

    /**
     * Chooses the stop after which the other tests get the results that they would get after a time limit.
     *
     * <p>A time limit in the main thread ends the JVM. A new JVM takes time, so the test only fails if no later test could
     * tell the difference. After JUnit's own timeout the JVM goes on, unless the tests are protected.
     */
    private Stop chooseStop(LoopPeriod period) {
        boolean keepsState = period.has(LoopWatch.KEEPS_STATE);
        if (threads.isMain()) {
            return part == WHOLE_TEST && !keepsState ? Stop.FAIL_TEST : Stop.END_RUN;
        }
        if (part == NO_TEST || period.has(LoopWatch.HANDLES_TIMEOUTS) || !threads.mayBeTimed()) {
            return Stop.NOT_AT_ALL;
        }
        if (setting == Setting.PROTECTED_TESTS && keepsState) {
            return part == WHOLE_TEST ? Stop.END_RUN : Stop.NOT_AT_ALL;
        }
        return Stop.FAIL_TEST;
    }

    private boolean isAlone(LoopPeriod period) {
        boolean hasJunit = setting == Setting.UNIT_TESTS || setting == Setting.PROTECTED_TESTS;
        while (!threads.isAlone(hasJunit && !period.has(LoopWatch.STARTS_THREADS))) {
            if (!hasJunit || period.has(LoopWatch.HANDLES_TIMEOUTS) || ++waits > WAITS_MAX) {
                return false;
            }
            LockSupport.parkNanos(WAIT_NS);
        }
        return true;
    }

    /** Does not return. {@code text} is the explanation, and from its second line on the stack. */
    private void stop(Stop stop, String text) {
        if (stop == Stop.FAIL_TEST) {
            proof = proof == null ? text : proof;
            isProofOfMain |= threads.isMain();
            switchOn();  // the test's teardown may loop too
            throw new Stopped();
        }
        if (setting == Setting.SHARED_JVM) {
            SharedJvm.endWithProof(text);
        }
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        Launcher.tellOutput(RECORD, bytes, 0, bytes.length);
        while (true) {
            LockSupport.park();  // until the worker kills the JVM
        }
    }

    /** A look at the threads would call a security manager, which is code of the program. */
    @SuppressWarnings("removal")
    private static boolean hasSecurityManager() {
        return System.getSecurityManager() != null;
    }

    private synchronized String enter(int next) {
        String ended = proof;
        if (isProofOfMain && (System.in != in || System.out != out || System.err != err)) {
            stop(Stop.END_RUN, ended);  // the test has not restored a stream, which later tests would notice
        }
        isProofOfMain = false;
        if (ended != null) {
            threads.awaitTimers();
        }
        proof = null;
        waits = 0;
        periods.clear();
        part = hasSecurityManager() ? NO_TEST : next;
        if (part != NO_TEST) {
            threads.beginTest();
        }
        switchOn();
        return ended;
    }

    /** The driver calls this whenever it begins to run something else, and gets the proof that has failed a test, or null. */
    static final class ForDriver implements IntFunction<String> {
        @Override
        public String apply(int part) {
            return current == null ? null : current.enter(part);
        }
    }

    /** Unwinds a test. The driver fails that test even if this error does not reach it. */
    private static final class Stopped extends Error {
        private static final long serialVersionUID = 1;

        Stopped() {
            super("the loop never ends", null, false, false);
        }
    }
}
