package javacluster.trace;

import java.lang.reflect.Array;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Describes the objects that the values of a step reach, breadth first.
 *
 * <p>It calls only methods of the JDK. If one of these would call the program, as a wrapper of the program's own list
 * does, {@link Recorder#refuseReentry} throws before the program's first instruction.
 */
final class Heap {
    /** Formatting a larger number would take longer than the rest of a step. */
    private static final int NUMBER_BITS_MAX = 16_384;

    private static final String THROWABLE = "java.lang.Throwable";

    private final Plan plan;
    private final Channel channel;
    private final Internals internals;
    private final InputCounter stdin;
    private final Iterators iterators;
    private final LargeObjects largeObjects = new LargeObjects(this);
    private final ObjectTable table = new ObjectTable();
    private final Map<Class<?>, Shape> shapes = new HashMap<>();
    private final List<Object> reached = new ArrayList<>();
    private List<ObjectTable.Entry> shown = new ArrayList<>();
    private List<ObjectTable.Entry> shownBefore = List.of();
    private int step = 1;

    /** Whether the last description has reached the limit on elements or characters. */
    private boolean isLarge;

    Heap(Plan plan, Channel channel, Internals internals, InputCounter stdin) {
        this.plan = plan;
        this.channel = channel;
        this.internals = internals;
        this.stdin = stdin;
        iterators = new Iterators(internals);
    }

    Shape findShape(Class<?> type) {
        Shape shape = shapes.get(type);
        if (shape == null) {
            shape = Shape.of(type, plan);
            shapes.put(type, shape);
        }
        return shape;
    }

    /** Appends a value. If it is an object, {@link #appendChanges} describes it. */
    void appendValue(StringBuilder json, Object value) {
        if (value == null) {
            json.append("null");
        } else if (value instanceof Primitive primitive) {
            Json.appendText(json, primitive.format());
        } else {
            json.append(reach(value));
        }
    }

    void appendFields(StringBuilder json, Object owner, List<Shape.NamedField> fields) throws IllegalAccessException {
        appendMembers(json.append('{'), owner, fields);
        json.append('}');
    }

    private void appendMembers(StringBuilder json, Object owner, List<Shape.NamedField> fields) throws IllegalAccessException {
        for (Shape.NamedField each : fields) {
            Object value = each.field().get(owner);
            boolean isPrimitive = each.field().getType().isPrimitive();
            appendValue(Json.appendKey(json, each.name()), isPrimitive ? Primitive.unbox(value) : value);
        }
    }

    /** Appends the objects that are new, changed or gone, which completes a step. */
    void appendChanges(StringBuilder json) throws IllegalAccessException {
        json.append(",\"objects\":{");
        for (int i = 0; i < reached.size(); i++) {
            ObjectTable.Entry entry = shown.get(i);
            Object object = reached.get(i);
            Shape shape = findShape(object.getClass());
            if (entry.json != null && (object instanceof String || shape.kind() == Shape.Kind.BOX)) {
                continue;
            }
            stdin.observe(object);
            isLarge = false;
            String description = describe(object, shape);
            compareIfLarge(entry, object, shape);
            if (!description.equals(entry.json)) {
                entry.json = description;
                Json.separate(json).append('"').append(entry.number).append("\":").append(description);
            }
        }
        json.append("},\"gone\":[");
        for (ObjectTable.Entry entry : shownBefore) {
            if (entry.shownAt != step) {
                entry.json = null;
                entry.copy = null;
                Json.separate(json).append(entry.number);
            }
        }
        json.append(']');
        largeObjects.appendChanges(json);
        shownBefore = shown;
        shown = new ArrayList<>();
        reached.clear();
        step++;
    }

    private void compareIfLarge(ObjectTable.Entry entry, Object object, Shape shape) {
        try {
            if (isLarge) {
                largeObjects.compare(entry, object, shape.kind());
            } else {
                entry.copy = null;
            }
        } catch (Recorder.Reentry | RuntimeException | OutOfMemoryError unreadable) {
            entry.copy = null;
        }
    }

    /** Drops the references to the program's objects, once the recording has ended. */
    void release() {
        reached.clear();
        for (ObjectTable.Entry entry : shownBefore) {
            entry.copy = null;
        }
    }

    private int reach(Object object) {
        ObjectTable.Entry entry = table.find(object);
        if (entry.shownAt != step && reached.size() < plan.objectsMax) {
            entry.shownAt = step;
            reached.add(object);
            shown.add(entry);
        } else if (entry.shownAt != step) {
            channel.reportCut("objects");
        }
        return entry.number;
    }

    private String describe(Object object, Shape shape) throws IllegalAccessException {
        StringBuilder json = Json.appendText(new StringBuilder("{\"type\":"), shape.name());
        int contentAt = json.length();
        StringBuilder parts = new StringBuilder("{");
        String kind;
        try {
            kind = appendContent(json, parts, object, shape.kind());
        } catch (Recorder.Reentry | RuntimeException | ReflectiveOperationException unreadable) {
            json.setLength(contentAt);  // also a collection that another thread changes
            parts.setLength(1);
            kind = "opaque";
        }
        appendMembers(parts, object, shape.fields());
        if (parts.length() > 1) {
            json.append(",\"fields\":").append(parts).append('}');
        }
        return json.append(",\"kind\":\"").append(kind).append("\"}").toString();
    }

    /** Appends all but the fields of the shape, and returns the kind for the worker. {@code parts} become fields too. */
    private String appendContent(StringBuilder json, StringBuilder parts, Object object, Shape.Kind kind)
            throws ReflectiveOperationException {
        switch (kind) {
            case ARRAY:
                appendArray(json, object);
                return "array";
            case LIST, SET:
                appendElements(json, (Collection<?>) object);
                return kind == Shape.Kind.SET ? "set" : "list";
            case BITS:
                appendBits(json, (BitSet) object);
                return "set";
            case MAP:
                appendEntries(json, (Map<?, ?>) object);
                return "map";
            case STRING:
                appendText(json, object instanceof CharSequence text ? text : object.toString());
                return "string";
            case BOX, ENUM, VALUE:
                appendText(json, formatValue(object, kind));
                return "value";
            case OPAQUE:
                return "opaque";
            default:
                appendParts(json, parts, object, kind);
                return "object";
        }
    }

    private void appendParts(StringBuilder json, StringBuilder parts, Object object, Shape.Kind kind)
            throws ReflectiveOperationException {
        switch (kind) {
            case EXCEPTION -> {
                appendMessage(json, (Throwable) object);
                Object cause = internals.read(object, THROWABLE, "cause");
                appendPart(parts, "cause", cause == null || cause == object ? Recorder.NO_VALUE : cause);
            }
            case ENTRY -> {
                appendPart(parts, "key", ((Map.Entry<?, ?>) object).getKey());
                appendPart(parts, "value", ((Map.Entry<?, ?>) object).getValue());
            }
            case HOLDER -> appendPart(parts, "value", readHolder(object));
            case ITERATOR -> appendPart(parts, "next", iterators.peek((Iterator<?>) object));
            case SCANNER -> {
                CharSequence unread = stdin.readRestOfLine(object);
                if (unread.length() > 0) {
                    appendText(json, unread);
                }
            }
            default -> { }
        }
    }

    private void appendPart(StringBuilder parts, String name, Object value) {
        if (value != Recorder.NO_VALUE) {
            appendValue(Json.appendKey(parts, name), value);
        }
    }

    private static Object readHolder(Object holder) {
        if (holder instanceof OptionalInt number) {
            return number.isPresent() ? Primitive.unbox(number.getAsInt()) : null;
        }
        if (holder instanceof OptionalLong number) {
            return number.isPresent() ? Primitive.unbox(number.getAsLong()) : null;
        }
        if (holder instanceof OptionalDouble number) {
            return number.isPresent() ? Primitive.unbox(number.getAsDouble()) : null;
        }
        return holder instanceof Optional<?> optional ? optional.orElse(null) : ((AtomicReference<?>) holder).get();
    }

    private String formatValue(Object object, Shape.Kind kind) {
        if (kind == Shape.Kind.ENUM) {
            String name = ((Enum<?>) object).name();
            if (name == null) {
                throw new IllegalStateException("the constructor of Enum has not run yet");
            }
            return name;
        }
        if (object instanceof Calendar calendar) {  // reading a date completes its fields, so a copy is read
            return ((Calendar) calendar.clone()).getTime().toString();
        }
        if (object instanceof Date date) {
            return date.clone().toString();
        }
        Object number = object instanceof BigDecimal decimal ? decimal.unscaledValue() : object;
        if (number instanceof BigInteger integer && integer.bitLength() > NUMBER_BITS_MAX) {
            channel.reportCut("text");
            throw new ArithmeticException("too many digits");
        }
        return kind == Shape.Kind.BOX ? Primitive.unbox(object).format() : object.toString();
    }

    private void appendMessage(StringBuilder json, Throwable exception) throws ReflectiveOperationException {
        boolean isOfJdk = exception.getClass().getClassLoader() == null;
        String message = isOfJdk ? exception.getMessage() : (String) internals.read(exception, THROWABLE, "detailMessage");
        if (message != null) {
            appendText(json, message);
        }
    }

    private void appendText(StringBuilder json, CharSequence text) {
        int length = text.length();
        int end = Math.min(length, plan.textMax);
        if (end < length && Character.isHighSurrogate(text.charAt(end - 1))) {
            end--;
        }
        Json.appendText(json.append(",\"text\":"), text.subSequence(0, end).toString());
        appendOmitted(json, length - end, "text");
    }

    private void appendArray(StringBuilder json, Object array) {
        int length = Array.getLength(array);
        int end = Math.min(length, plan.elementsMax);
        json.append(",\"elements\":[");
        for (int i = 0; i < end; i++) {
            Json.separate(json);
            if (array instanceof int[] numbers) {  // the usual case needs no native call
                json.append('"').append(numbers[i]).append('"');
            } else {
                appendValue(json, array instanceof Object[] objects ? objects[i] : Primitive.unbox(Array.get(array, i)));
            }
        }
        appendOmitted(json.append(']'), length - end, "elements");
    }

    private void appendElements(StringBuilder json, Collection<?> collection) {
        json.append(",\"elements\":[");
        Iterator<?> elements = collection.iterator();
        for (int i = 0; i < plan.elementsMax && elements.hasNext(); i++) {
            isLarge = i + 1 == plan.elementsMax;
            appendValue(Json.separate(json), elements.next());
        }
        appendOmitted(json.append(']'), elements.hasNext() ? collection.size() - plan.elementsMax : 0, "elements");
    }

    private void appendBits(StringBuilder json, BitSet bits) {
        json.append(",\"elements\":[");
        int count = bits.cardinality();
        int bit = -1;
        for (int i = 0; i < Math.min(count, plan.elementsMax); i++) {
            bit = bits.nextSetBit(bit + 1);
            Json.separate(json).append('"').append(bit).append('"');
        }
        appendOmitted(json.append(']'), count - plan.elementsMax, "elements");
    }

    private void appendEntries(StringBuilder json, Map<?, ?> map) {
        json.append(",\"entries\":[");
        Iterator<? extends Map.Entry<?, ?>> entries = map.entrySet().iterator();
        for (int i = 0; i < plan.elementsMax && entries.hasNext(); i++) {
            isLarge = i + 1 == plan.elementsMax;
            Map.Entry<?, ?> entry = entries.next();
            appendValue(Json.separate(json).append('['), entry.getKey());
            appendValue(json.append(','), entry.getValue());
            json.append(']');
        }
        appendOmitted(json.append(']'), entries.hasNext() ? map.size() - plan.elementsMax : 0, "elements");
    }

    private void appendOmitted(StringBuilder json, int count, String cut) {
        if (count > 0) {
            json.append(",\"omitted\":").append(count);
            channel.reportCut(cut);
            isLarge = true;
        }
    }
}
