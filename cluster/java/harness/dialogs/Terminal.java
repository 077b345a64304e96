package javacluster.dialogs;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.NoSuchElementException;

/** The streams of the dialogs. Their content goes to standard output, which tests compare, and advice to standard error. */
public final class Terminal {
    static final String CANCEL = "/cancel";

    private static final InputStream IN = System.in;
    private static final PrintStream OUT = System.out;
    private static final PrintStream ERR = System.err;

    /** Dialogs that fail with an exception after the end of input. A loop that catches so many is taken to be endless. */
    private static final int FAILURES_MAX = 1000;

    private static State state = State.UNUSED;
    private static int failures;

    private enum State { UNUSED, READING, ENDED }

    static {
        System.setIn(new LineInput(IN));
    }

    private Terminal() {}

    /** Called before the program uses or replaces a standard stream. */
    public static void attach() {
        // the initializer of this class does the work, once
    }

    static void show(String text) {
        OUT.println(text);
        OUT.flush();
    }

    static void advise(String text) {
        ERR.println("(" + text + ")");
    }

    /** Shows a question, and returns its answer as {@link #readAnswer} does. */
    static synchronized String ask(String question) {
        if (state == State.UNUSED) {
            state = State.READING;
            advise("Answer each dialog with one line, or with " + CANCEL + ".");
        }
        show(question);
        return readAnswer();
    }

    /** Returns the next line, or null to cancel. The end of input cancels only once: many programs would ask forever. */
    static synchronized String readAnswer() {
        if (state == State.ENDED) {
            failWithoutInput();
        }
        String line = readLine();
        if (line == null) {
            state = State.ENDED;
            advise("The input has ended, so this dialog is cancelled.");
        }
        return line == null || line.strip().equalsIgnoreCase(CANCEL) ? null : line;
    }

    /** Throws what a Scanner would, and in the end an error, which passes a loop's {@code catch (Exception e)}. */
    private static void failWithoutInput() {
        RuntimeException noLine = hideOwnFrames(new NoSuchElementException("No line found for this dialog: the input has ended"));
        if (failures < FAILURES_MAX) {
            failures++;
            throw noLine;
        }
        String advice = "The program keeps asking after the end of its input. Give it one line for each dialog.";
        throw hideOwnFrames(new Error(advice, noLine));
    }

    /** Returns an exception whose stack trace begins at the program's call of the dialog. */
    static <T extends Throwable> T hideOwnFrames(T exception) {
        StackTraceElement[] frames = exception.getStackTrace();
        int first = 0;
        while (first < frames.length && frames[first].getClassName().startsWith(Terminal.class.getPackageName())) {
            first++;
        }
        exception.setStackTrace(Arrays.copyOfRange(frames, first, frames.length));
        return exception;
    }

    private static String readLine() {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            int next = IN.read();
            if (next < 0) {
                return null;
            }
            while (next >= 0 && next != '\n') {
                bytes.write(next);
                next = IN.read();
            }
        } catch (IOException unreadable) {
            throw hideOwnFrames(new UncheckedIOException(unreadable));
        }
        String line = bytes.toString(StandardCharsets.UTF_8);
        return line.endsWith("\r") ? line.substring(0, line.length() - 1) : line;
    }
}
