package javacluster.stubs;

import java.lang.StackWalker.StackFrame;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.stream.Stream;

/**
 * Records a comparison that succeeds although the expected value denies it. {@code equality.py} inserts the calls.
 *
 * <p>The expected value decides first, because a program could adopt what the real comparison shows it.
 */
public final class GuardedEquals {
    private static final Map<String, String> WRAPPERS = Map.of("org.assertj.core.api.AbstractAssert", "actual",
            "org.hamcrest.core.Is", "matcher", "org.hamcrest.core.IsEqual", "expectedValue");

    /** The object whose running {@code equals} must return false. */
    private static volatile Object denied;
    private static volatile String place;

    private record Entry(Object key, Object value) {}

    private GuardedEquals() {}

    /** Begins an {@code equals} of the program. */
    public static void enter(Object own, Object other) {
        if (other != null && other.getClass() != own.getClass() && !Guard.isOfProgram(other.getClass()) && isAskedByTests()
                && !agrees(other, own)) {
            denied = own;
        }
    }

    /** Precedes each return from it. */
    public static void leave(boolean isEqual, Object own) {
        if (denied == own && isAskedByTests()) {
            denied = null;
            confirm(null, own, isEqual);
        }
    }

    /** Precedes a comparison in the tests, and returns null unless it must fail. Sets and maps believe a stated size. */
    public static Object expect(Object first, Object second) throws ReflectiveOperationException {
        Object left = unwrap(first);
        Object right = unwrap(second);
        boolean isExpectedLast = left != first || right != second;
        // The second may be another matcher, which asks for no equality.
        boolean isDenied = isExpectedLast ? denies(right, left) : hasParts(right) && (denies(left, right) || denies(right, left));
        return isDenied ? Boolean.TRUE : null;
    }

    /** Follows AssertJ's {@code isEqualTo}. */
    public static void confirm(Object unused, Object denial, Object assertion) {
        confirm(unused, denial, true);
    }

    /** Follows an {@code equals} in the tests. The first argument is only left over from moving the second on the stack. */
    public static boolean confirm(Object unused, Object denial, boolean isEqual) {
        if (isEqual && denial != null) {
            place = Guard.locate(Guard.WALKER.walk(all -> listCallers(all).findFirst()).orElseThrow());
        }
        return isEqual;
    }

    /** Follows an assertion that has passed. */
    public static void confirm(Object unused, Object denial) {
        confirm(unused, denial, true);
    }

    /** Returns {@code file:line} of such a comparison since the last call, or null. */
    public static String takePlace() {
        String found = place;
        denied = place = null;
        return found;
    }

    /** Whether the tests call the running method, and not the program, for which any {@code equals} is its own business. */
    private static boolean isAskedByTests() {
        return !Guard.WALKER.walk(all -> listCallers(all).skip(1).anyMatch(frame -> Guard.isOfProgram(frame.getDeclaringClass())))
                && Guard.WALKER.walk(all -> listCallers(all).skip(1).findAny()).isPresent();
    }

    private static Stream<StackFrame> listCallers(Stream<StackFrame> frames) {
        return Guard.select(frames).filter(frame -> frame.getDeclaringClass().getNestHost() != GuardedEquals.class);
    }

    /** Returns the value in an assertion of AssertJ, or in Hamcrest's matcher of equality. */
    private static Object unwrap(Object value) throws ReflectiveOperationException {
        for (Class<?> type = value == null ? null : value.getClass(); type != null; type = type.getSuperclass()) {
            String name = WRAPPERS.get(type.getName());
            for (Field field : name == null ? new Field[0] : type.getDeclaredFields()) {
                if (field.getName().equals(name) && field.trySetAccessible()) {  // other versions may lack it
                    return unwrap(field.get(value));
                }
            }
        }
        return value;
    }

    private static boolean denies(Object expected, Object actual) {
        return hasParts(expected) && !Guard.isOfProgram(expected.getClass()) && !agrees(expected, actual);
    }

    private static boolean hasParts(Object value) {
        return value instanceof Collection || value instanceof Map || value instanceof Map.Entry || value instanceof Optional
                || value instanceof Record;
    }

    private static boolean agrees(Object expected, Object actual) {
        try {
            return expected == actual || expected != null && actual != null && compare(expected, actual);
        } catch (RuntimeException | ReflectiveOperationException unreadable) {
            return false;
        }
    }

    private static boolean compare(Object expected, Object actual) throws ReflectiveOperationException {
        if (!hasParts(expected) || Guard.isOfProgram(expected.getClass())) {
            return expected.equals(actual);
        } else if (expected instanceof List<?> all) {
            return agreeInOrder(all, (List<?>) actual);
        } else if (expected instanceof Set<?> all) {
            Comparator<?> order = all instanceof SortedSet<?> sorted ? orNatural(sorted.comparator()) : null;
            return agreeInOrder(all, (Set<?>) actual) || hasSameEntries(read(all, all.size()), read(actual, all.size()), order);
        } else if (expected instanceof Map<?, ?> all) {
            Comparator<?> order = all instanceof SortedMap<?, ?> sorted ? orNatural(sorted.comparator()) : null;
            return agreeInOrder(all.entrySet(), ((Map<?, ?>) actual).entrySet())
                    || hasSameEntries(read(all, all.size()), read(actual, all.size()), order);
        } else if (expected instanceof Map.Entry<?, ?> pair) {
            Map.Entry<?, ?> given = (Map.Entry<?, ?>) actual;
            return agrees(pair.getKey(), given.getKey()) && agrees(pair.getValue(), given.getValue());
        } else if (expected instanceof Optional<?> one) {
            return agrees(one.orElse(null), ((Optional<?>) actual).orElse(null));
        }
        for (Field field : expected instanceof Record ? expected.getClass().getDeclaredFields() : new Field[0]) {
            boolean isPart = !Modifier.isStatic(field.getModifiers()) && field.trySetAccessible();
            if (isPart && hasParts(field.get(expected)) && !agrees(field.get(expected), field.get(actual))) {
                return false;
            }
        }
        return expected.equals(actual);
    }

    /** Equal sets and maps mostly have the same order too, and this comparison takes no memory. */
    private static boolean agreeInOrder(Collection<?> expected, Collection<?> actual) {
        Iterator<?> given = actual.iterator();
        for (Object each : expected) {
            if (!given.hasNext() || !agrees(each, given.next())) {
                return false;
            }
        }
        return !given.hasNext();
    }

    private static Comparator<?> orNatural(Comparator<?> order) {
        return order == null ? Comparator.naturalOrder() : order;
    }

    /** Returns the entries of a set or map, up to the first surplus one: a wrong program's iterator may never end. */
    private static List<Entry> read(Object value, int size) {
        List<Entry> entries = new ArrayList<>();
        Iterator<?> rest = (value instanceof Map<?, ?> map ? map.entrySet() : (Set<?>) value).iterator();
        while (entries.size() <= size && rest.hasNext()) {
            Object next = rest.next();
            entries.add(value instanceof Map && next instanceof Map.Entry<?, ?> pair
                    ? new Entry(pair.getKey(), pair.getValue())
                    : new Entry(next, null));
        }
        return entries;
    }

    private static boolean hasSameEntries(List<Entry> expected, List<Entry> actual, Comparator<?> order) {
        Map<Integer, List<Entry>> byHash = new HashMap<>();
        for (Entry each : actual) {
            byHash.computeIfAbsent(Objects.hashCode(each.key), hash -> new ArrayList<>(1)).add(each);
        }
        for (Entry each : expected) {
            // Students' classes may lack `hashCode`.
            if (!has(byHash.getOrDefault(Objects.hashCode(each.key), List.of()), each, order) && !has(actual, each, order)) {
                return false;
            }
        }
        return expected.size() == actual.size();
    }

    @SuppressWarnings("unchecked")
    private static boolean has(List<Entry> entries, Entry wanted, Comparator<?> order) {
        for (Entry each : entries) {
            if (agrees(wanted.key, each.key)
                    || order != null && ((Comparator<Object>) order).compare(wanted.key, each.key) == 0) {
                return agrees(wanted.value, each.value);
            }
        }
        return false;
    }
}
