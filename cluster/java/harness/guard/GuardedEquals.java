package javacluster.stubs;

import java.lang.StackWalker.StackFrame;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Lets the expected value confirm each comparison that the program's code has decided. {@code equality.py} inserts the calls. */
public final class GuardedEquals {
    private GuardedEquals() {}

    /** Precedes each return from an {@code equals} of the program. Its own calls, and related classes, may be asymmetric. */
    public static void claim(boolean isEqual, Object own, Object other) {
        if (isEqual && other != null && !isRelated(own.getClass(), other) && !Guard.isOfProgram(other.getClass()) && isAskedByTests()) {
            if (!other.equals(own)) {
                throw new AssertionError(own.getClass().getName() + ".equals must be false for a " + other.getClass().getName()
                        + " whose own equals is false");
            }
            confirm(other, own);
        }
    }

    /** Follows an {@code assertEquals} that has passed. A set of the JDK believes the size that another set states. */
    public static void confirm(Object expected, Object actual) {
        if (expected != actual && hasParts(expected) && isOfJdk(expected.getClass()) && !hasSameSets(expected, actual)) {
            throw new AssertionError("the result has a set whose elements are not the expected ones, although its size is");
        }
    }

    @SuppressWarnings("unchecked")
    private static boolean hasSameSets(Object expected, Object actual) {
        if (expected instanceof SortedSet<?> all && actual instanceof Set<?> given) {
            Set<Object> found = new TreeSet<>(((SortedSet<Object>) all).comparator());
            for (Object each : given) {
                found.add(each);
            }
            return all.equals(found);
        } else if (expected instanceof Set<?> all) {
            return actual instanceof Set && all.equals(copy(actual));
        } else if (expected instanceof List<?> all && all.stream().anyMatch(GuardedEquals::hasParts)) {
            Iterator<?> given = ((List<?>) actual).iterator();
            return all.stream().allMatch(each -> hasSameSets(each, given.next()));
        } else if (expected instanceof Map<?, ?> all) {
            // A copy, because `get` may reorder a map.
            return new ArrayList<>(all.entrySet()).stream()
                    .allMatch(each -> !hasParts(each.getValue()) || hasSameSets(each.getValue(), ((Map<?, ?>) actual).get(each.getKey())));
        }
        return true;
    }

    private static boolean hasParts(Object value) {
        return value instanceof Collection || value instanceof Map;
    }

    private static Object copy(Object value) {
        if (!(value instanceof Set || value instanceof List)) {
            return value;
        }
        Collection<Object> copy = value instanceof Set ? new HashSet<>() : new ArrayList<>();
        for (Object each : (Collection<?>) value) {
            copy.add(copy(each));
        }
        return copy;
    }

    private static boolean isRelated(Class<?> type, Object other) {
        if (type == null || isOfJdk(type)) {
            return false;
        }
        boolean isRelated = type.isInstance(other) || isRelated(type.getSuperclass(), other);
        for (Class<?> each : isRelated ? new Class<?>[0] : type.getInterfaces()) {
            isRelated |= isRelated(each, other);
        }
        return isRelated;
    }

    private static boolean isAskedByTests() {
        // The first three frames are this method, `claim` and `equals`.
        return Guard.WALKER.walk(all -> all.skip(3).map(StackFrame::getDeclaringClass).filter(type -> !isOfJdk(type)).findFirst())
                .filter(caller -> caller.getNestHost() == GuardedEquals.class || !Guard.isOfProgram(caller))
                .isPresent();
    }

    private static boolean isOfJdk(Class<?> type) {
        return type.getName().startsWith("java.");
    }
}
