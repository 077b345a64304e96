import java.io.PrintStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Set;

/**
 * Evaluates the call whose number is the argument, and prints its outcome as the last line of the output.
 * `call_sources.py` fills in the marked places, and `call_outcomes.py` reads the line.
 * An assignment may compile for Java 8.
 */
public final class GradedCalls {
    private static final Object NOTHING = new Object();

    /** The classes whose fields are the same in each submission. */
    private static final List<String> SUPPLIED = Arrays.asList(/* supplied classes */);

    /** The objects that contain the one being described, so that a cycle ends. */
    private static Set<Object> enclosing;

    private GradedCalls() {
    }

    public static void main(String[] args) throws Throwable {
        PrintStream out = System.out;
        String outcome;
        try {
            Object value = evaluate(Integer.parseInt(args[0]));
            outcome = value == NOTHING ? "returns" : "returns " + describe(value);
        } catch (Exception | AssertionError thrown) {
            /* trace */
            outcome = "throws " + thrown.getClass().getSimpleName();
            if (thrown.getMessage() != null) {
                outcome += " " + quote(thrown.getMessage(), '"');
            }
        }
        System.out.flush();
        out.print("\n" + outcome + "\n");
        out.flush();
    }

    private static Object evaluate(int number) throws Throwable {
        /* calls */
        throw new Error("there is no call " + number);
    }

    private static String describe(Object value) throws ReflectiveOperationException {
        if (value == null || value instanceof Boolean || value instanceof Double || isInteger(value)) {
            return String.valueOf(value);
        }
        if (value instanceof Float) {
            return Float.isFinite((Float) value) ? value + "f" : value.toString();
        }
        if (value instanceof Character) {
            return quote(value.toString(), '\'');
        }
        if (value instanceof CharSequence) {
            return quote(value.toString(), '"');
        }
        if (value instanceof Enum) {
            return ((Enum<?>) value).name();
        }
        if (enclosing == null) {
            enclosing = Collections.newSetFromMap(new IdentityHashMap<>());
        }
        if (!enclosing.add(value)) {
            return "(cycle)";
        }
        String text = describeComposite(value);
        enclosing.remove(value);
        return text;
    }

    private static boolean isInteger(Object value) {
        return value instanceof Integer || value instanceof Long || value instanceof Short || value instanceof Byte
                || value instanceof java.math.BigInteger;
    }

    private static String describeComposite(Object value) throws ReflectiveOperationException {
        Class<?> type = value.getClass();
        List<String> items = new ArrayList<>();
        if (type.isArray()) {
            for (int i = 0; i < Array.getLength(value); i++) {
                items.add(describe(Array.get(value, i)));
            }
            return "[" + String.join(", ", items) + "]";
        }
        if (value instanceof Collection) {
            for (Object item : (Collection<?>) value) {
                items.add(describe(item));
            }
            boolean isUnordered = value instanceof Set || value instanceof PriorityQueue;
            return isUnordered ? joinSorted(items) : "[" + String.join(", ", items) + "]";
        }
        if (value instanceof Map) {
            for (Map.Entry<?, ?> entry : ((Map<?, ?>) value).entrySet()) {
                items.add(describe(entry.getKey()) + "=" + describe(entry.getValue()));
            }
            return joinSorted(items);
        }
        if (value instanceof Map.Entry) {
            Map.Entry<?, ?> entry = (Map.Entry<?, ?>) value;
            return describe(entry.getKey()) + "=" + describe(entry.getValue());
        }
        if (value instanceof Optional) {
            Optional<?> optional = (Optional<?>) value;
            return optional.isPresent() ? "Optional[" + describe(optional.get()) + "]" : "Optional.empty";
        }
        boolean isRecord = type.getSuperclass() != null && type.getSuperclass().getName().equals("java.lang.Record");
        if (isRecord) {
            return describeFields(value);
        }
        if (type.getMethod("toString").getDeclaringClass() != Object.class) {
            return quote(String.valueOf(value.toString()), '"');
        }
        if (SUPPLIED.contains(type.getName().split("\\$")[0])) {
            return describeFields(value);
        }
        return "<" + type.getSimpleName() + " without toString>";
    }

    private static String describeFields(Object value) throws ReflectiveOperationException {
        List<String> items = new ArrayList<>();
        Class<?> type = value.getClass();
        for (; type.getClassLoader() == GradedCalls.class.getClassLoader(); type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()) {
                    field.setAccessible(true);
                    items.add(describe(field.get(value)));
                }
            }
        }
        return value.getClass().getSimpleName() + "(" + String.join(", ", items) + ")";
    }

    private static String joinSorted(List<String> items) {
        items.sort(Comparator.comparing(GradedCalls::getSortKey));
        return "{" + String.join(", ", items) + "}";
    }

    /** Orders first by the number of leading digits, so that 2 precedes 10. */
    private static String getSortKey(String item) {
        int digits = 0;
        while (digits < item.length() && Character.isDigit(item.charAt(digits))) {
            digits++;
        }
        return (char) digits + item;
    }

    private static String quote(String text, char delimiter) {
        StringBuilder quoted = new StringBuilder().append(delimiter);
        for (int point : text.codePoints().toArray()) {
            int escape = "\n\r\t\\".indexOf(point);
            if (escape >= 0) {
                quoted.append('\\').append("nrt\\".charAt(escape));
            } else if (point == delimiter) {
                quoted.append('\\').append(delimiter);
            } else if (Character.isISOControl(point) || Character.getType(point) == Character.SURROGATE) {
                quoted.append("\\u").append(Integer.toHexString(0x10000 + point).substring(1));
            } else {
                quoted.appendCodePoint(point);
            }
        }
        return quoted.append(delimiter).toString();
    }
}
