package javacluster.internal;

import java.util.ArrayList;
import java.util.List;

/**
 * The words for an endless loop: "The loop in line 7 never ends: `low` stays 4, and `high` stays 5."
 *
 * <p>{@code cluster/wire/endless_loops.py} recognises the beginning of this sentence. Nothing here calls a method of the
 * program, or joins texts with {@code +}, which the JVM would have to link first.
 */
final class LoopExplanation {
    private static final int NAME_MAX = 60;
    private static final int TEXT_MAX = 40;
    private static final int FRAMES_MAX = 20;
    private static final int STACK_MAX = 1500;
    private static final String[] NOT_OF_PROGRAM = {"javacluster.", "junit.", "org.junit."};

    private final String line;
    private final List<String> facts = new ArrayList<>();

    /** The objects that stay the same. Beside a number that stays, as in {@code i < a.length}, they only distract. */
    private final List<String> objects = new ArrayList<>();

    LoopExplanation(String line) {
        this.line = line;
    }

    void add(String name, Object value, boolean varies) {
        StringBuilder fact = new StringBuilder("`").append(name, 0, Math.min(name.length(), NAME_MAX)).append('`');
        boolean isObject = value != null && !(value instanceof String) && !LoopPeriod.isBox(value);
        if (isObject && !varies) {
            objects.add(fact.append(" does not change").toString());
            return;
        }
        fact.append(varies ? " keeps returning to " : " stays ");
        if (value instanceof String text) {
            quote(text, '"', fact);
        } else if (value instanceof Character) {
            quote(value.toString(), '\'', fact);
        } else {
            fact.append(isObject ? "the same object" : value);
        }
        facts.add(fact.toString());
    }

    private static void quote(String text, char mark, StringBuilder out) {
        out.append(mark);
        for (int at = 0; at < Math.min(text.length(), TEXT_MAX); at++) {
            char each = text.charAt(at);
            if (each == '\n' || each == '\t') {
                out.append(each == '\n' ? "\\n" : "\\t");
            } else if (Character.isISOControl(each) || Character.isSurrogate(each) || each == 0x2028 || each == 0x2029) {
                out.append("\\u").append(Integer.toHexString(0x10000 | each), 1, 5);
            } else {
                out.append(each);
            }
        }
        out.append(text.length() > TEXT_MAX ? "..." : "").append(mark);
    }

    @Override
    public String toString() {
        List<String> listed = facts.isEmpty() ? objects : facts;
        StringBuilder text = new StringBuilder("The loop in line ").append(line).append(" never ends: ");
        for (int index = 0; index < listed.size(); index++) {
            text.append(index == 0 ? "" : index < listed.size() - 1 ? ", " : ", and ").append(listed.get(index));
        }
        return text.append(listed.isEmpty() ? "nothing in it leads to an exit." : ".").toString();
    }

    /** Returns the program's frames of the current thread, as {@code thread_dump.py} formats those at a time limit. */
    static String describeStack() {
        StringBuilder stack = new StringBuilder("Thread \"main\" (runnable)\n");
        int count = 0;
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            if (!isOfProgram(frame)) {
                continue;
            }
            StringBuilder text = new StringBuilder("\tat ").append(frame.getClassName()).append('.');
            text.append(frame.getMethodName()).append('(').append(frame.getFileName()).append(':');
            text.append(frame.getLineNumber()).append(")\n");
            if (++count > FRAMES_MAX || stack.length() + text.length() > STACK_MAX) {
                break;
            }
            stack.append(text);
        }
        return stack.toString();
    }

    private static boolean isOfProgram(StackTraceElement frame) {
        for (String prefix : NOT_OF_PROGRAM) {
            if (frame.getClassName().startsWith(prefix)) {
                return false;
            }
        }
        return frame.getModuleName() == null;
    }
}
