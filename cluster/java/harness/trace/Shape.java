package javacluster.trace;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * How the objects of a class are shown.
 *
 * @param className of the class itself, for its frames and static fields
 * @param name of its objects' type, as the source would have it
 * @param fields those that the program declares and the public ones of other classes, a superclass's first
 */
record Shape(String className, String name, Kind kind, List<NamedField> fields) {
    /** Immutable classes, and simple holders, whose {@code toString} calls no other object of the program. */
    private static final Set<String> VALUES = Set.of(
            "java.lang.Class", "java.io.File", "java.math.BigDecimal", "java.math.BigInteger", "java.util.UUID",
            "java.time.Duration", "java.time.Instant", "java.time.LocalDate", "java.time.LocalDateTime",
            "java.time.LocalTime", "java.time.Period", "java.time.ZonedDateTime", "java.awt.Color", "java.awt.Point",
            "java.awt.Rectangle", "java.util.concurrent.atomic.AtomicBoolean",
            "java.util.concurrent.atomic.AtomicInteger", "java.util.concurrent.atomic.AtomicLong",
            "java.net.URI", "java.time.MonthDay", "java.time.OffsetDateTime", "java.time.Year", "java.time.YearMonth",
            "java.time.ZoneOffset", "java.time.ZoneRegion", "java.util.Currency", "java.util.Date",
            "java.util.GregorianCalendar", "java.util.Locale", "java.util.regex.Pattern", "sun.nio.fs.UnixPath",
            "java.util.concurrent.atomic.AtomicIntegerArray", "java.util.concurrent.atomic.LongAdder");
    private static final Map<String, Kind> KINDS = Map.of(
            "java.util.BitSet", Kind.BITS, "java.util.Optional", Kind.HOLDER, "java.util.OptionalDouble", Kind.HOLDER,
            "java.util.OptionalInt", Kind.HOLDER, "java.util.OptionalLong", Kind.HOLDER,
            "java.util.concurrent.atomic.AtomicReference", Kind.HOLDER, "java.util.Scanner", Kind.SCANNER,
            "java.util.StringJoiner", Kind.STRING);
    private static final Set<Class<?>> BOXES = Set.of(
            Boolean.class, Character.class, Byte.class, Short.class, Integer.class, Long.class, Float.class, Double.class);

    /** Collections that hold their elements themselves. Views and wrappers may call the program's code. */
    private static final Set<String> SELF_CONTAINED = Set.of(
            "java.util.ArrayDeque", "java.util.ArrayList", "java.util.Arrays$ArrayList", "java.util.EnumMap",
            "java.util.HashMap", "java.util.HashSet", "java.util.Hashtable", "java.util.LinkedHashMap",
            "java.util.LinkedHashSet", "java.util.LinkedList", "java.util.PriorityQueue", "java.util.Stack",
            "java.util.TreeMap", "java.util.Vector", "java.util.concurrent.ConcurrentHashMap");

    /** The names of each lambda's captured variables. Any thread may add to them. */
    private static final Map<Class<?>, String> CAPTURES = new ConcurrentHashMap<>();

    enum Kind {
        OBJECT, EXCEPTION, ENTRY, HOLDER, ITERATOR, SCANNER, ARRAY, LIST, SET, BITS, MAP, STRING, BOX, ENUM, VALUE, OPAQUE
    }

    record NamedField(String name, Field field) {}

    static Shape of(Class<?> type, Plan plan) {
        try {
            String className = TypeNames.nameClass(type);
            String name = TypeNames.nameType(type);
            if (type.isHidden() && plan.isOwn(type.getNestHost())) {
                return new Shape(className, name, Kind.OBJECT, listFields(List.of(type)));
            }
            List<Class<?>> own = new ArrayList<>();
            Class<?> base = type;
            while (base != null && plan.isOwn(base)) {
                own.add(base);
                base = base.getSuperclass();
            }
            Kind kind = base == null ? Kind.OBJECT : classify(base, !own.isEmpty(), plan);
            List<NamedField> fields = listFields(own);
            if (kind == Kind.OBJECT || kind == Kind.OPAQUE) {
                addPublicFields(fields, base);
            }
            return new Shape(className, name, fields.isEmpty() || kind != Kind.OPAQUE ? kind : Kind.OBJECT, fields);
        } catch (LinkageError missingClass) {
            return new Shape(type.getName(), type.getName(), Kind.OPAQUE, List.of());
        }
    }

    static void nameCaptures(Class<?> lambda, String names) {
        CAPTURES.putIfAbsent(lambda, names);
    }

    /** Returns the kind for a class that is not the program's, or for the program's subclasses of it. */
    private static Kind classify(Class<?> base, boolean isExtended, Plan plan) {
        if (Enum.class.isAssignableFrom(base)) {
            return Kind.ENUM;
        }
        if (Throwable.class.isAssignableFrom(base)) {
            return Kind.EXCEPTION;
        }
        String name = base.getName();
        boolean isReadable = plan.isGuarded
                ? name.startsWith("java.util.") && !Modifier.isAbstract(base.getModifiers())
                : !isExtended && (SELF_CONTAINED.contains(name) || name.startsWith("java.util.ImmutableCollections$"));
        if (isReadable && Map.class.isAssignableFrom(base)) {
            return Kind.MAP;
        }
        if (isReadable && Collection.class.isAssignableFrom(base)) {
            return Set.class.isAssignableFrom(base) ? Kind.SET : Kind.LIST;
        }
        if (isExtended || base == Object.class) {
            return Kind.OBJECT;
        }
        if (Iterators.isReadable(base, plan.isGuarded)) {
            return Kind.ITERATOR;
        }
        return isReadable && Map.Entry.class.isAssignableFrom(base) ? Kind.ENTRY : classifyPlain(base);
    }

    private static Kind classifyPlain(Class<?> type) {
        if (type.isArray()) {
            return Kind.ARRAY;
        }
        if (type == String.class || type == StringBuilder.class || type == StringBuffer.class) {
            return Kind.STRING;
        }
        if (BOXES.contains(type)) {
            return Kind.BOX;
        }
        if (VALUES.contains(type.getName())) {
            return Kind.VALUE;
        }
        return KINDS.getOrDefault(type.getName(), Kind.OPAQUE);
    }

    /** Returns the instance fields of a class and its superclasses, which are given in this order. */
    private static List<NamedField> listFields(List<Class<?>> hierarchy) {
        List<NamedField> fields = new ArrayList<>();
        Set<String> names = new HashSet<>();
        for (Class<?> type : hierarchy) {
            List<NamedField> declared = new ArrayList<>();
            for (Field field : type.getDeclaredFields()) {
                if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
                    String name = nameField(field);
                    String qualified = TypeNames.nameClass(type).concat(".").concat(field.getName());
                    declared.add(new NamedField(names.add(name) ? name : qualified, field));
                }
            }
            fields.addAll(0, declared);
        }
        return fields;
    }

    /** Prepends the fields that a class of the JDK or a library offers to the program, such as {@code x} of a {@code Point}. */
    private static void addPublicFields(List<NamedField> fields, Class<?> base) {
        Set<String> names = new HashSet<>();
        for (NamedField each : fields) {
            names.add(each.name());
        }
        int count = 0;
        for (Field field : base == null ? new Field[0] : base.getFields()) {
            if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
                String qualified = TypeNames.nameClass(field.getDeclaringClass()).concat(".").concat(field.getName());
                fields.add(count++, new NamedField(names.add(field.getName()) ? field.getName() : qualified, field));
            }
        }
    }

    /** Returns a field's name; for those of inner classes and lambdas, the name in the source. */
    private static String nameField(Field field) {
        String name = field.getName();
        String captures = CAPTURES.get(field.getDeclaringClass());
        if (captures != null && name.startsWith("arg$")) {
            return captures.split(";")[Integer.parseInt(name.substring("arg$".length())) - 1];
        }
        if (field.isSynthetic() && name.startsWith("this$")) {
            return field.getType().getSimpleName().concat(".this");
        }
        return field.isSynthetic() && name.startsWith("val$") ? name.substring("val$".length()) : name;
    }
}
