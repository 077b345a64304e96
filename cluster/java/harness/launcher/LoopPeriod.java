package javacluster.internal;

import java.io.ByteArrayOutputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.ref.WeakReference;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import javacluster.loops.LoopWatch;

/**
 * Finds out whether the samples of one loop repeat, by Brent's method: each sample is compared with a saved one, which is
 * replaced after 2, 4, 8, ... samples.
 */
final class LoopPeriod {
    /** The words of a plan before those of its values. */
    private static final int HEAD = 3;

    /** A longer text, like any other object, is saved by a weak reference, so that the check keeps no garbage alive. */
    private static final int KEPT_TEXT_MAX = 1000;

    /** Classes whose methods in {@code LoopCalls} run no code of the program. Views, wrappers and sorted maps could. */
    private static final Set<String> PLAIN_COLLECTIONS = Set.of(
            "java.util.ArrayDeque", "java.util.ArrayDeque$DeqIterator", "java.util.ArrayList", "java.util.ArrayList$Itr",
            "java.util.ArrayList$ListItr", "java.util.HashMap", "java.util.HashMap$EntryIterator",
            "java.util.HashMap$KeyIterator", "java.util.HashMap$ValueIterator", "java.util.HashSet",
            "java.util.ImmutableCollections$List12", "java.util.ImmutableCollections$ListN", "java.util.LinkedList",
            "java.util.LinkedList$ListItr", "java.util.PriorityQueue", "java.util.Stack", "java.util.Vector");

    private final String[] words;
    private final int facts;
    private final Object[] saved;

    /** For each value, whether a sample since the saved one had another. */
    private final boolean[] varies;

    private Thread thread;
    private int lastRounds;
    private int window;
    private int compared;

    /** Whether the saved sample was itself a repetition, at which nothing else could end the loop. */
    boolean isConfirming;

    /** The rounds before which a repetition is ignored, because an earlier one was no proof. */
    int ignoredRounds;

    LoopPeriod(String plan) {
        words = plan.split(" ");
        facts = Integer.parseInt(words[2]);
        saved = new Object[words.length - HEAD];
        varies = new boolean[saved.length];
    }

    /** Whether the program has one of the facts of {@link LoopWatch}. */
    boolean has(int fact) {
        return (facts & fact) != 0;
    }

    /** Takes the next sample, and returns whether it equals the saved one. The caller then calls {@link #save}. */
    boolean repeats(int rounds, Object[] values) {
        boolean continues = thread == Thread.currentThread() && rounds == lastRounds + LoopWatch.STRIDE;
        thread = Thread.currentThread();
        lastRounds = rounds;
        if (!continues) {  // a restart leads here too, because the first sample has the lowest number of rounds
            window = 2;
            ignoredRounds = 0;
            save(values, false);
            return false;
        }
        boolean isEqual = true;
        for (int index = 0; index < saved.length; index++) {
            boolean differs = !isSame(index, values[index]);
            varies[index] |= differs;
            isEqual &= !differs;
        }
        if (!isEqual && ++compared >= window) {
            window *= 2;
            save(values, false);
        }
        return isEqual;
    }

    void save(Object[] values, boolean isConfirming) {
        this.isConfirming = isConfirming;
        compared = 0;
        for (int index = 0; index < saved.length; index++) {
            Object value = values[index];
            boolean isSmall = value == null || isBox(value) || value instanceof String text && text.length() <= KEPT_TEXT_MAX;
            saved[index] = isSmall ? value : new WeakReference<>(value);
            varies[index] = false;
        }
    }

    private boolean isSame(int index, Object value) {
        Object earlier = saved[index];
        if (earlier instanceof WeakReference<?> reference) {
            earlier = reference.get();
            if (earlier == null) {
                return false;
            }
        }
        boolean isByValue = getRole(index) != LoopWatch.IDENTITY && (value instanceof String || isBox(value));
        return value == earlier || isByValue && value.equals(earlier);
    }

    /** Whether the loop's collections and streams run only code of the JDK. */
    boolean usesPlainObjects(Object[] values, PrintStream out, PrintStream err) {
        for (int index = 0; index < saved.length; index++) {
            Object value = values[index];
            boolean isPlain = switch (getRole(index)) {
                case LoopWatch.COLLECTION -> value == null || isPlainCollection(value);
                case LoopWatch.COLLECTION_OF_VALUES -> value == null || isPlainCollection(value) && holdsValues(value);
                case LoopWatch.STREAM -> value == out || value == err || isCapture(value);
                default -> true;
            };
            if (!isPlain) {
                return false;
            }
        }
        return true;
    }

    private static boolean isPlainCollection(Object value) {
        return PLAIN_COLLECTIONS.contains(value.getClass().getName());
    }

    private static boolean holdsValues(Object collection) {
        for (Object element : collection instanceof Map<?, ?> map ? map.values() : (Collection<?>) collection) {
            if (element != null && !(element instanceof String) && !isBox(element)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a stream is the usual replacement of {@code System.out} in a test. It grows until the heap is full. */
    private boolean isCapture(Object stream) {
        OutputStream target = stream != null && stream.getClass() == PrintStream.class ? Host.target((PrintStream) stream) : null;
        return target != null && target.getClass() == ByteArrayOutputStream.class && !has(LoopWatch.SURVIVES_FULL_HEAP);
    }

    /** Returns the explanation, after {@link #repeats} has returned true for these values. */
    String explain(Object[] values) {
        LoopExplanation explanation = new LoopExplanation(words[1]);
        for (int index = 0; index < saved.length; index++) {
            String name = words[HEAD + index].substring(1);
            if (!name.isEmpty()) {
                explanation.add(name, values[index], varies[index]);
            }
        }
        return explanation.toString();
    }

    private char getRole(int index) {
        return words[HEAD + index].charAt(0);
    }

    static boolean isBox(Object value) {
        return value instanceof Integer || value instanceof Long || value instanceof Double || value instanceof Boolean
                || value instanceof Character || value instanceof Float || value instanceof Short || value instanceof Byte;
    }
}
