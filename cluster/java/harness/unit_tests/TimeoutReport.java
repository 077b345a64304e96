package javacluster.tests;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.MultipleFailuresError;

/**
 * Reports each failure that a timer may have caused, so that the node can check whether the test waited for a CPU.
 *
 * <p>A program can imitate a timeout, but gains nothing: the kernel's accounting decides ({@code timer_failures.py}).
 */
final class TimeoutReport {
    /** Characters at the end of JUnit's message, which names the limit. */
    private static final int END_MAX = 100;

    private static boolean hasReported;

    private final Set<String> timedMethods;
    private final Consumer<byte[]> tell;
    private long beganNs = System.nanoTime();

    /** @param timedMethods the names of the tests' methods that have a timer of their own ({@code own_timers.py}) */
    TimeoutReport(List<String> timedMethods, Consumer<byte[]> tell) {
        this.timedMethods = new HashSet<>(timedMethods);
        this.tell = tell;
    }

    /** Notes the start of a class, a test or an invocation. */
    void begin() {
        beganNs = System.nanoTime();
    }

    /**
     * Reports a failure if it is a timeout of JUnit, or if the test has its own timer.
     *
     * @param test null for the failure of a class
     * @param accompanied whether threads of the tests are left
     */
    void review(Throwable thrown, Result test, boolean accompanied) {
        long failedNs = System.nanoTime();
        Throwable timeout = find(thrown);
        if (thrown instanceof StoppedLoop || timeout == null && !isTimed(test) && !isFromTimedMethod(thrown)) {
            return;
        }
        Driver.Json report = new Driver.Json("timeout");
        report.value("began_ns", beganNs).value("failed_ns", failedNs).value("accompanied", accompanied);
        if (timeout != null) {
            String message = String.valueOf(timeout.getMessage());
            report.text("message", message.substring(Math.max(message.length() - END_MAX, 0)));
            report.value("may_overrun", timeout.getClass() == TimeoutException.class);
        }
        hasReported = true;
        tell.accept(report.bytes());
    }

    private boolean isTimed(Result test) {
        int end = test == null ? -1 : test.name.indexOf('(');
        return end >= 0 && timedMethods.contains(test.name.substring(0, end));
    }

    /** Whether a method with a timer has failed that no test calls, such as a setup, a teardown or a rule. */
    private boolean isFromTimedMethod(Throwable thrown) {
        Class<?> type = thrown.getClass();  // a subclass could run the program's code here
        boolean isKnown =
                type == AssertionError.class || type == AssertionFailedError.class || type == TimeoutException.class;
        if (timedMethods.isEmpty() || !isKnown) {
            return false;
        }
        for (StackTraceElement frame : thrown.getStackTrace()) {
            String owner = frame.getClassName();
            boolean isJunit = owner.startsWith("org.junit.") || owner.startsWith("junit.");
            if (!isJunit && !owner.startsWith("java.") && !owner.startsWith("org.hamcrest.")) {
                return timedMethods.contains(frame.getMethodName());
            }
        }
        return false;
    }

    /** Keeps the JVM alive after the last test until the node kills it: it may still need the threads' counters. */
    static void awaitKill() {
        while (hasReported) {
            try {
                Thread.sleep(Long.MAX_VALUE);
            } catch (InterruptedException byProgram) {
                // only the node ends this wait
            }
        }
    }

    /** Only exact classes count, because a subclass could run the program's code here. */
    private static Throwable find(Throwable thrown) {
        if (thrown != null && thrown.getClass() == MultipleFailuresError.class) {
            for (Throwable each : ((MultipleFailuresError) thrown).getFailures()) {
                if (isSingleTimeout(each)) {
                    return each;
                }
            }
        }
        return thrown != null && isSingleTimeout(thrown) ? thrown : null;
    }

    private static boolean isSingleTimeout(Throwable thrown) {
        if (thrown.getClass() != AssertionFailedError.class) {
            return new Failure(thrown, "").isTimeoutOfJunit();
        }
        for (StackTraceElement frame : thrown.getStackTrace()) {
            if (!frame.getClassName().startsWith("org.junit.jupiter.api.")) {
                return false;
            } else if (frame.getClassName().contains(".AssertTimeout")
                    || frame.getMethodName().startsWith("assertTimeout")) {
                return true;
            }
        }
        return false;
    }
}
