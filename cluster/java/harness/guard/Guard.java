package javacluster.stubs;

import java.lang.StackWalker.Option;
import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Records the uses of the tests' guarded methods and static fields. {@code guards.py} inserts the calls.
 *
 * <p>This class lies among the program's classes, where the allowlist keeps a submission from naming it.
 */
public final class Guard {
    /** Values of one field that are compared after each test. */
    private static final int VALUES_MAX = 100_000;

    private static final StackWalker WALKER =
            StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));
    private static final long SEED = new Random().nextLong();
    private static final Map<String, String> PLACES = new ConcurrentHashMap<>();
    private static final Queue<Content> CONTENTS = new ConcurrentLinkedQueue<>();
    private static volatile Set<String> ofTests;

    private record Content(String member, String place, Object value, long hash) {}

    private Guard() {}

    /** Takes the names of the tests' classes, before any of them runs. */
    public static void start(Collection<String> classes) {
        ofTests = Set.copyOf(classes);
    }

    /** Begins a method of a reference class. */
    public static void enter(String member) {
        check(member, 1, frame -> true);
    }

    /** Precedes the assignment of a field. A class's initialisation is not the work of the code that causes it. */
    public static void assign(String member) {
        check(member, 0, frame -> !isOfTests(frame.getDeclaringClass()) || frame.getMethodName().equals("<clinit>"));
    }

    /** Ends the initialiser of a class with this field. */
    public static void initialised(String member) throws ReflectiveOperationException {
        StackFrame frame = WALKER.walk(all -> select(all).findFirst()).orElseThrow();
        Field field = frame.getDeclaringClass().getDeclaredField(member.substring(member.lastIndexOf('.') + 1));
        field.setAccessible(true);
        Object value = field.get(null);
        CONTENTS.add(new Content(member, locate(frame), value, hash(value)));
    }

    /** Returns all uses so far, each as {@code member (file:line)}. */
    public static String listUses() {
        for (Content content : CONTENTS) {
            try {
                if (!PLACES.containsKey(content.member) && hash(content.value) != content.hash) {
                    PLACES.put(content.member, content.place);
                }
            } catch (ReflectiveOperationException | RuntimeException changing) {
                PLACES.put(content.member, content.place);
            }
        }
        return String.join(", ", PLACES.keySet().stream().sorted().map(name -> name + " (" + PLACES.get(name) + ")").toList());
    }

    private static void check(String member, int skipped, Predicate<StackFrame> isCaller) {
        if (!PLACES.containsKey(member)) {
            WALKER.walk(all -> select(all).skip(skipped).filter(isCaller).findFirst())
                    .filter(caller -> !isOfTests(caller.getDeclaringClass()))
                    .ifPresent(caller -> PLACES.put(member, locate(caller)));
        }
    }

    /** Returns the frames of the tests and the program. A hidden frame is the only trace of a method reference. */
    private static Stream<StackFrame> select(Stream<StackFrame> frames) {
        return frames.filter(frame -> frame.getDeclaringClass() != Guard.class
                && frame.getDeclaringClass().getProtectionDomain() == Guard.class.getProtectionDomain());
    }

    private static boolean isOfTests(Class<?> type) {
        return ofTests.contains(type.getNestHost().getName());
    }

    private static String locate(StackFrame frame) {
        String file = frame.getDeclaringClass().getNestHost().getSimpleName() + ".java";
        return (frame.getFileName() == null ? file : frame.getFileName()) + ":" + Math.max(frame.getLineNumber(), 1);
    }

    /** Hashes what is reachable through arrays, the JDK's collections and the tests' objects. */
    private static long hash(Object root) throws ReflectiveOperationException {
        List<Object> values = new ArrayList<>(Collections.singleton(root));
        Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
        long hash = SEED;
        for (int at = 0; at < values.size(); at++) {
            Object value = values.get(at);
            int before = values.size();
            boolean isOfJdk = value != null && value.getClass().getClassLoader() == null;
            long part = 0;
            if (isOfJdk && (value instanceof Number || value instanceof CharSequence || value instanceof Comparable)) {
                part = value.toString().hashCode();
            } else if (value != null && value.getClass().isArray() && Array.getLength(value) > VALUES_MAX) {
                part = value instanceof Object[] ? 0 : Arrays.deepHashCode(new Object[] {value});
            } else if (value != null && before < VALUES_MAX && seen.add(value)) {
                addParts(value, isOfJdk, values);
                part = values.size() - before + 1;
            }
            hash = Long.rotateLeft((hash ^ part) * 0x9E3779B97F4A7C15L, 29);
        }
        return hash;
    }

    private static void addParts(Object value, boolean isOfJdk, List<Object> parts) throws ReflectiveOperationException {
        for (int at = 0; value.getClass().isArray() && at < Array.getLength(value); at++) {
            parts.add(Array.get(value, at));
        }
        if (isOfJdk && value instanceof Map<?, ?> map) {
            map.forEach((key, mapped) -> Collections.addAll(parts, key, mapped));
        } else if (isOfJdk && value instanceof Collection<?> elements) {
            parts.addAll(elements);
        }
        for (Class<?> type = value.getClass(); isOfTests(type); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
                    parts.add(field.get(value));
                }
            }
        }
    }
}
