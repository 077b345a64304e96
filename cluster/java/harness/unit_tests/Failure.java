package javacluster.tests;

import java.security.CodeSource;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.ValueWrapper;

/**
 * How a test failed, in words.
 *
 * <p>The exception may be the program's own, and so may its methods: whatever they throw is no reason to fail here.
 * JUnit ignores a listener that fails, so the failure would never be reported.
 */
record Failure(Throwable thrown, String invocation) {
    private static final Set<String> COMPARING =
            Set.of("org.junit.ComparisonFailure", "junit.framework.ComparisonFailure");
    private static final String TIMED_OUT = "org.junit.runners.model.TestTimedOutException";
    private static final String JUPITER_ENGINE = "org.junit.jupiter.engine.";
    private static final String HEADLESS = "java.awt.HeadlessException";
    private static final int CAUSES_MAX = 8;
    private static final int FRAMES_MAX = 20;

    void write(Driver.Json json) {
        String verdict = thrown instanceof AssertionError ? "failed" : "error";
        String message = message(thrown);
        Throwable at = thrown;
        for (int depth = 0; at != null && depth < CAUSES_MAX; at = cause(at), depth++) {
            if (StubCalls.isStubError(at)) {
                verdict = StubCalls.isForbiddenUse(at) ? "error" : "compile_error";
                message = text(at);
                break;
            } else if (at instanceof OutOfMemoryError) {
                verdict = "memory_limit";
                message = message(at);
                break;
            }
        }
        if (isTimeoutOfJunit() || thrown instanceof StoppedLoop) {
            verdict = "time_limit";
        }
        if (wantsInput()) {
            message += " (the program reads more input than there is)";
        } else if (thrown != null && name(thrown).equals(HEADLESS)) {
            message = HEADLESS + ": there is no screen for windows and dialogs";
        }
        json.text("verdict", verdict).text("message", invocation.isEmpty() ? message : invocation + ": " + message);
        json.text("trace", thrown instanceof StoppedLoop loop ? loop.stack : trace());
        try {
            if (thrown instanceof AssertionFailedError failed) {
                json.text("expected", text(failed.getExpected())).text("actual", text(failed.getActual()));
            } else if (thrown != null && COMPARING.contains(thrown.getClass().getName())) {
                json.text("expected", (String) thrown.getClass().getMethod("getExpected").invoke(thrown));
                json.text("actual", (String) thrown.getClass().getMethod("getActual").invoke(thrown));
            }
        } catch (Throwable unknown) {
            // then the message has to do
        }
    }

    /** Whether JUnit's own timer ended the test. Jupiter throws the JDK's exception, as a program may too. */
    boolean isTimeoutOfJunit() {
        if (thrown == null || thrown.getClass() != TimeoutException.class) {
            return thrown != null && name(thrown).equals(TIMED_OUT) && !isOfProgram(TIMED_OUT);
        }
        StackTraceElement[] frames = thrown.getStackTrace();
        String creator = frames.length > 0 ? frames[0].getClassName() : "";
        return creator.startsWith(JUPITER_ENGINE) && !isOfProgram(creator);
    }

    /** Whether a Scanner found nothing to read, which `NoSuchElementException` does not explain to a beginner. */
    private boolean wantsInput() {
        if (thrown == null || thrown.getClass() != NoSuchElementException.class) {
            return false;
        }
        StackTraceElement[] frames = thrown.getStackTrace();
        return frames.length > 0 && frames[0].getClassName().equals("java.util.Scanner");
    }

    private static String text(ValueWrapper value) {
        return value == null ? null : value.getStringRepresentation();
    }

    /** One line: an assertion's own words, or with the name of the exception. */
    static String message(Throwable thrown) {
        if (thrown == null) {
            return "";
        }
        String text = text(thrown);
        boolean alone = !text.isBlank()
                && (thrown instanceof AssertionError || thrown instanceof StoppedLoop || isAssumption(thrown));
        return (alone ? text : name(thrown) + (text.isBlank() ? "" : ": " + text)).strip().replaceAll("\\s*\\R\\s*", " ");
    }

    private static boolean isAssumption(Throwable thrown) {
        return thrown instanceof org.opentest4j.IncompleteExecutionException
                || thrown.getClass().getName().endsWith("AssumptionViolatedException");
    }

    private static String name(Throwable thrown) {
        return thrown.getClass().getName();
    }

    private static String text(Throwable thrown) {
        try {
            String text = thrown.getLocalizedMessage();
            return text == null ? "" : text;
        } catch (Throwable its) {
            return "";
        }
    }

    private static Throwable cause(Throwable thrown) {
        try {
            return thrown.getCause();
        } catch (Throwable its) {
            return null;
        }
    }

    /** The frames of the tests and the program alone: neither JUnit's nor the JDK's help a student. */
    private String trace() {
        StringBuilder trace = new StringBuilder();
        Throwable at = thrown;
        for (int depth = 0; at != null && depth < CAUSES_MAX; at = cause(at), depth++) {
            String text = text(at);
            trace.append(depth == 0 ? "" : "Caused by: ").append(name(at)).append(text.isEmpty() ? "" : ": ");
            trace.append(text).append('\n');
            frames(at, trace);
        }
        return trace.toString();
    }

    private static void frames(Throwable thrown, StringBuilder trace) {
        StackTraceElement[] frames;
        try {
            frames = thrown.getStackTrace().clone();  // it may be null
        } catch (Throwable its) {
            return;
        }
        int told = 0;
        for (StackTraceElement frame : frames) {
            if (frame != null && isOfProgram(frame.getClassName()) && ++told <= FRAMES_MAX) {
                trace.append("\tat ").append(frame.getClassName()).append('.').append(frame.getMethodName());
                trace.append('(').append(frame.getFileName()).append(':').append(frame.getLineNumber()).append(")\n");
            }
        }
        if (told > FRAMES_MAX) {
            trace.append("\t... ").append(told - FRAMES_MAX).append(" more\n");
        }
    }

    /** A program's classes are in directories, those of libraries in jars. */
    private static boolean isOfProgram(String name) {
        try {
            Class<?> type = Class.forName(name, false, Failure.class.getClassLoader());
            CodeSource source = type.getProtectionDomain().getCodeSource();
            return source != null && source.getLocation() != null && source.getLocation().getPath().endsWith("/");
        } catch (ClassNotFoundException | LinkageError | SecurityException hidden) {
            return false;
        }
    }
}
