package javacluster.stubs;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.ObjectOutputStream;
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
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Records the uses of the tests' guarded methods and static fields. {@code guards.py} inserts the calls.
 *
 * <p>The tests and the program take turns, and a change of a field's content counts for the side whose turn ends.
 * Where the turns do not show who has changed a field, the guard records the use {@code field.unchecked}.
 *
 * <p>This class lies among the program's classes, where the allowlist keeps a submission from naming it.
 */
public final class Guard {
    /** Values of one field that are compared after each turn. */
    private static final int VALUES_MAX = 100_000;

    /** Cost of one test's comparisons, in values. The program gets no turn after that, so timed tests stay quick. */
    private static final int WORK_MAX = 500_000;

    static final StackWalker WALKER = StackWalker.getInstance(Set.of(Option.RETAIN_CLASS_REFERENCE, Option.SHOW_HIDDEN_FRAMES));
    private static final long SEED = new Random().nextLong();
    private static final Map<String, String> PLACES = new ConcurrentHashMap<>();
    private static final Map<String, Content> CONTENTS = new ConcurrentHashMap<>();
    private static final Set<String> FILLED = ConcurrentHashMap.newKeySet();
    private static final Set<String> UNCHECKED = ConcurrentHashMap.newKeySet();
    private static final Set<String> REFERENCES = ConcurrentHashMap.newKeySet();
    private static volatile Set<String> ofTests;
    private static volatile Set<String> trusted = Set.of();
    private static volatile Consumer<Object> receiver;
    private static boolean isTurnOfProgram;
    private static int work;

    /** Whether the program has threads, or has a method that waits for a callback of the tests. */
    private static boolean hasThreads, isInCallback;

    /** Whether the work of this test has reached its limit, and that is recorded. */
    private static boolean isExhausted;

    /** Running {@code equals} and {@code hashCode} methods of the program, if one of them has begun its turn. */
    private static int comparisons;

    private record Content(Field field, String place, long hash) {}

    private Guard() {}

    /** Takes the names of the tests' classes and the target of {@link #receive}, before any test runs. */
    public static void start(Collection<String> classes, Consumer<Object> target) {
        ofTests = Set.copyOf(classes);
        receiver = target;
    }

    /** Follows each instruction with which a test takes an object from the program. */
    public static void receive(Object value) {
        receiver.accept(value);
    }

    /** Begins a method of a reference class. A trusted class acts for its caller. */
    public static void enter(String member) {
        check(member, 1, frame -> !trusted.contains(frame.getDeclaringClass().getNestHost().getName()));
    }

    /** Begins a constructor of a reference class, with the names of the trusted classes between spaces. */
    public static void trust(String names) {
        if (trusted.isEmpty()) {
            trusted = Set.of(names.split(" "));
        }
    }

    /** Precedes the assignment of a field. A class's initialisation is not the work of the code that causes it. */
    public static void assign(String member) {
        check(member, 0, frame -> !isOfTests(frame.getDeclaringClass()) || frame.getMethodName().equals("<clinit>"));
    }

    /** Begins a constructor of a reference class, whose objects the program must not return. */
    public static void create(String member) {
        REFERENCES.add(member.substring(0, member.lastIndexOf('.')));
    }

    /** Precedes the return of a value by the program. */
    public static void give(Object value) {
        if (value != null && REFERENCES.contains(value.getClass().getName())) {
            StackFrame[] top = WALKER.walk(all -> select(all).filter(Guard::hasSource).limit(2).toArray(StackFrame[]::new));
            if (top.length < 2 || isOfTests(top[1].getDeclaringClass())) {
                PLACES.putIfAbsent(value.getClass().getName() + ".this", locate(top[0]));
            }
        }
    }

    /** Ends the initialiser of a class with this field, and precedes an assignment if the class has none. */
    public static void watch(String member) throws ReflectiveOperationException, IOException {
        if (!CONTENTS.containsKey(member)) {
            int dot = member.lastIndexOf('.');
            Field field = Class.forName(member.substring(0, dot)).getDeclaredField(member.substring(dot + 1));
            field.setAccessible(true);
            String place = locate(WALKER.walk(all -> select(all).findFirst()).orElseThrow());
            CONTENTS.put(member, new Content(field, place, hash(field.get(null))));
        }
    }

    /** Replaces {@link #watch} for a field whose content may change in the tests' turn. */
    public static void watchFilled(String member) throws ReflectiveOperationException, IOException {
        FILLED.add(member);
        watch(member);
    }

    /** Precedes {@link #watch} for a field whose changes need not be attributed. */
    public static void allowUnchecked(String member) {
        UNCHECKED.add(member);
    }

    /** Precedes {@link #watch} if the program can run beside the tests. */
    public static void expectThreads() {
        hasThreads = true;
    }

    /** Begins a method of the program. */
    public static void startProgram() {
        if (!isTurnOfProgram && work < WORK_MAX) {
            isTurnOfProgram = true;
            compare(false);
            isInCallback = false;
        } else if (!isTurnOfProgram && !isExhausted) {
            isExhausted = true;
            CONTENTS.keySet().forEach(Guard::recordUnchecked);
        }
    }

    /** Begins {@code equals} or {@code hashCode}, which a collection calls while the tests fill it. */
    public static void startComparison() {
        if (!isTurnOfProgram || comparisons > 0) {
            startProgram();
            comparisons = isTurnOfProgram ? comparisons + 1 : 0;
        }
    }

    /** Precedes the return from such a method. After an exception, the program's turn goes on. */
    public static void endComparison() {
        if (comparisons > 0 && --comparisons == 0) {
            endTurn(1);
        }
    }

    /** Precedes each instruction with which the tests may use the content of a guarded field. */
    public static void startTests() {
        if (isTurnOfProgram) {
            endTurn(0);
        }
    }

    /** Ends the program's turn, and notes whether it has more running methods than the returning ones. */
    private static void endTurn(int returning) {
        compare(true);
        isInCallback = WALKER.walk(all -> select(all).filter(frame -> !isOfTests(frame.getDeclaringClass())).count()) > returning;
        isTurnOfProgram = false;
        comparisons = 0;
    }

    private static void recordUnchecked(String member) {
        if (!UNCHECKED.contains(member)) {
            PLACES.putIfAbsent(member + ".unchecked", CONTENTS.get(member).place);
        }
    }

    private static void compare(boolean wasTurnOfProgram) {
        CONTENTS.forEach((member, content) -> {
            long hash;
            try {
                hash = hash(content.field.get(null));
            } catch (ReflectiveOperationException | IOException | RuntimeException changing) {
                hash = content.hash + 1;
            }
            if (hash != content.hash) {
                CONTENTS.put(member, new Content(content.field, content.place, hash));
                if (wasTurnOfProgram || !FILLED.contains(member)) {
                    PLACES.putIfAbsent(wasTurnOfProgram ? member : member + ".indirectly", content.place);
                } else if (hasThreads || isInCallback) {
                    recordUnchecked(member);
                }
            }
        });
    }

    /** Returns all uses so far, each as {@code member (file:line)}. */
    public static String listUses() {
        if (CONTENTS.isEmpty() && PLACES.isEmpty()) {
            return "";
        }
        compare(isTurnOfProgram);
        isTurnOfProgram = isInCallback = isExhausted = false;
        work = comparisons = 0;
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
    static Stream<StackFrame> select(Stream<StackFrame> frames) {
        return frames.filter(frame -> frame.getDeclaringClass() != Guard.class
                && frame.getDeclaringClass().getProtectionDomain() == Guard.class.getProtectionDomain());
    }

    private static boolean hasSource(StackFrame frame) {
        return !frame.getDeclaringClass().isHidden();
    }

    private static boolean isOfTests(Class<?> type) {
        return type == GuardedEquals.class || ofTests.contains(type.getNestHost().getName());
    }

    static boolean isOfProgram(Class<?> type) {
        return type.getProtectionDomain() == Guard.class.getProtectionDomain() && !isOfTests(type);
    }

    static String locate(StackFrame frame) {
        String file = frame.getDeclaringClass().getNestHost().getSimpleName() + ".java";
        return (frame.getFileName() == null ? file : frame.getFileName()) + ":" + Math.max(frame.getLineNumber(), 1);
    }

    /** Hashes what is reachable through arrays, the JDK's collections and the tests' objects. */
    private static long hash(Object root) throws ReflectiveOperationException, IOException {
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
            } else if (value != null && value.getClass() == Random.class) {  // only its serial form shows its state
                ByteArrayOutputStream state = new ByteArrayOutputStream();
                new ObjectOutputStream(state).writeObject(value);
                part = Arrays.hashCode(state.toByteArray());
                work += 100;
            } else if (value != null && value.getClass().isArray() && Array.getLength(value) > VALUES_MAX) {
                work += VALUES_MAX;
                part = value instanceof Object[] ? 0 : Arrays.deepHashCode(new Object[] {value});
            } else if (value != null && before < VALUES_MAX && seen.add(value)) {
                addParts(value, isOfJdk, values);
                part = values.size() - before + 1;
            }
            hash = Long.rotateLeft((hash ^ part) * 0x9E3779B97F4A7C15L, 29);
        }
        work += values.size() + 20;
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
