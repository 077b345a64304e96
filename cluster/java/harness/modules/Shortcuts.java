import java.io.ObjectStreamField;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.logging.Level;
import sun.misc.Unsafe;

/** Methods that {@link Patches} makes JUnit call instead of the JDK's, whose first use takes milliseconds. */
public final class Shortcuts {
    private static final boolean HAS_LOG_SETTINGS = System.getProperty("java.util.logging.config.file") != null
            || System.getProperty("java.util.logging.config.class") != null;

    private static final Unsafe UNSAFE;

    static {
        try {
            Field only = Unsafe.class.getDeclaredField("theUnsafe");
            only.setAccessible(true);
            UNSAFE = (Unsafe) only.get(null);
        } catch (ReflectiveOperationException missing) {
            throw new ExceptionInInitializerError(missing);
        }
    }

    private Shortcuts() {}

    /** Whether anything can have asked for log records below the level INFO. */
    @SuppressWarnings("removal")
    public static boolean mayLogDetails() {
        return HAS_LOG_SETTINGS || !UNSAFE.shouldBeInitialized(Level.class);
    }

    /** Skips {@code Object}, which has no annotation that concerns JUnit 4. */
    public static Class<?> getSuperclass(Class<?> type) {
        return type.getSuperclass() == Object.class ? null : type.getSuperclass();
    }

    /** Passes the class on to {@link #getFields}. */
    public static Class<?> lookup(Class<?> type) {
        return type;
    }

    /** Returns the fields that a class serializes by default. */
    public static ObjectStreamField[] getFields(Class<?> type) {
        List<ObjectStreamField> fields = new ArrayList<>();
        for (Field field : type.getDeclaredFields()) {
            if ((field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0) {
                fields.add(new ObjectStreamField(field.getName(), field.getType()));
            }
        }
        return fields.toArray(new ObjectStreamField[0]);
    }

    // The JDK's comparators are serializable lambdas, which no archive holds.

    public static <T, K> Comparator<T> comparing(Function<T, K> key, Comparator<K> order) {
        return (left, right) -> order.compare(key.apply(left), key.apply(right));
    }

    public static <T, K extends Comparable<K>> Comparator<T> comparing(Function<T, K> key) {
        return comparing(key, Comparator.naturalOrder());
    }

    public static <T> Comparator<T> comparingInt(ToIntFunction<T> key) {
        return (left, right) -> Integer.compare(key.applyAsInt(left), key.applyAsInt(right));
    }

    public static <T> Comparator<T> thenComparing(Comparator<T> first, Comparator<T> second) {
        return (left, right) -> {
            int order = first.compare(left, right);
            return order != 0 ? order : second.compare(left, right);
        };
    }

    public static <T, K extends Comparable<K>> Comparator<T> thenComparing(Comparator<T> first, Function<T, K> key) {
        return thenComparing(first, comparing(key));
    }
}
