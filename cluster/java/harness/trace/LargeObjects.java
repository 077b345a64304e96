package javacluster.trace;

import java.lang.reflect.Array;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/** Finds what has changed in objects that are too large for a step, by comparing each with a copy from the last one. */
final class LargeObjects {
    /** Elements and characters that one step compares. Those of a collection take longer, and count more. */
    private static final int BUDGET = 1_000_000;
    private static final int COLLECTION_WEIGHT = 50;

    private static final int VALUES_MAX = 10;
    private static final int CONTEXT = 20;
    private static final int CHARACTERS_MAX = 80;

    private final Heap heap;
    private final StringBuilder json = new StringBuilder("{");
    private int budget = BUDGET;

    LargeObjects(Heap heap) {
        this.heap = heap;
    }

    /** Compares an object with its copy, and renews that. */
    void compare(ObjectTable.Entry entry, Object object, Shape.Kind kind) {
        Object before = entry.copy;
        entry.copy = null;
        switch (kind) {
            case STRING -> compareText(entry, (String) before, object);
            case ARRAY -> compareArray(entry, before, object);
            case LIST, SET, MAP -> compareCollection(entry, (Object[]) before, object, kind);
            default -> { }
        }
    }

    /** Appends the changes of the current step, and begins the next. */
    void appendChanges(StringBuilder step) {
        if (json.length() > 1) {
            step.append(",\"changes\":").append(json).append('}');
        }
        json.setLength(1);
        budget = BUDGET;
    }

    private boolean spend(long cost) {
        if (cost > budget) {
            return false;
        }
        budget -= (int) cost;
        return true;
    }

    /** A text without an earlier copy, such as the result of {@code s + "end"}, reports its end. */
    private void compareText(ObjectTable.Entry entry, String before, Object object) {
        CharSequence text = object instanceof CharSequence sequence ? sequence : object.toString();
        int start = text.length() - CHARACTERS_MAX;
        if (!(object instanceof String) && spend(text.length())) {
            entry.copy = text.toString();
            if (entry.copy.equals(before)) {
                return;
            }
            if (before != null) {
                start = Arrays.mismatch(before.toCharArray(), ((String) entry.copy).toCharArray()) - CONTEXT;
            }
        } else if (text.length() == entry.length) {
            return;
        }
        entry.length = text.length();
        start = Math.max(start, 0);
        String part = text.subSequence(start, Math.min(start + CHARACTERS_MAX, text.length())).toString();
        Json.appendText(begin(entry).append("\"indices\":[").append(start).append("],\"text\":"), part).append('}');
    }

    private void compareArray(ObjectTable.Entry entry, Object before, Object array) {
        int length = Array.getLength(array);
        if (!spend(length)) {
            return;
        }
        entry.copy = before != null ? before : Array.newInstance(array.getClass().getComponentType(), length);
        List<Integer> indices = new ArrayList<>();
        for (int at = before == null ? length : findMismatch(before, array, 0, length);
                at < length && indices.size() <= VALUES_MAX; at = findMismatch(before, array, at + 1, length)) {
            indices.add(at);
        }
        if (before == null || !indices.isEmpty()) {
            System.arraycopy(array, 0, entry.copy, 0, length);
        }
        List<Object> values = new ArrayList<>();
        for (int at : indices) {
            values.add(array instanceof Object[] objects ? objects[at] : Primitive.unbox(Array.get(array, at)));
        }
        report(entry, indices, values, List.of(), List.of());
    }

    /** Returns the first index from {@code from} on at which the arrays differ, or their length. */
    private static int findMismatch(Object one, Object other, int from, int length) {
        int distance;
        if (one instanceof Object[] objects) {
            distance = 0;
            while (from + distance < length && objects[from + distance] == ((Object[]) other)[from + distance]) {
                distance++;
            }
        } else if (one instanceof int[] values) {
            distance = Arrays.mismatch(values, from, length, (int[]) other, from, length);
        } else if (one instanceof long[] values) {
            distance = Arrays.mismatch(values, from, length, (long[]) other, from, length);
        } else if (one instanceof double[] values) {
            distance = Arrays.mismatch(values, from, length, (double[]) other, from, length);
        } else if (one instanceof boolean[] values) {
            distance = Arrays.mismatch(values, from, length, (boolean[]) other, from, length);
        } else if (one instanceof char[] values) {
            distance = Arrays.mismatch(values, from, length, (char[]) other, from, length);
        } else if (one instanceof byte[] values) {
            distance = Arrays.mismatch(values, from, length, (byte[]) other, from, length);
        } else if (one instanceof short[] values) {
            distance = Arrays.mismatch(values, from, length, (short[]) other, from, length);
        } else {
            distance = Arrays.mismatch((float[]) one, from, length, (float[]) other, from, length);
        }
        return distance < 0 ? length : from + distance;
    }

    /** A map's copy has each key before its value. */
    private void compareCollection(ObjectTable.Entry entry, Object[] before, Object object, Shape.Kind kind) {
        int size = kind == Shape.Kind.MAP ? ((Map<?, ?>) object).size() : ((Collection<?>) object).size();
        if (!spend((long) size * COLLECTION_WEIGHT)) {
            return;
        }
        Object[] now = copy(object, kind);
        entry.copy = now;
        if (before == null) {
            return;
        }
        int width = kind == Shape.Kind.MAP ? 2 : 1;
        int shorter = Math.min(before.length, now.length);
        int start = findMismatch(before, now, 0, shorter) / width * width;
        int suffix = 0;
        while (start + suffix < shorter && before[before.length - 1 - suffix] == now[now.length - 1 - suffix]) {
            suffix++;
        }
        suffix -= suffix % width;
        Object[] old = Arrays.copyOfRange(before, start, before.length - suffix);
        Object[] changed = Arrays.copyOfRange(now, start, now.length - suffix);
        if (kind == Shape.Kind.LIST) {
            compareLists(entry, old, changed, start);
        } else {
            compareMembers(entry, old, changed, width);
        }
    }

    private static Object[] copy(Object collection, Shape.Kind kind) {
        List<Object> parts = new ArrayList<>();
        if (kind == Shape.Kind.MAP) {
            for (Map.Entry<?, ?> each : ((Map<?, ?>) collection).entrySet()) {
                parts.add(each.getKey());
                parts.add(each.getValue());
            }
        } else {
            for (Object each : (Collection<?>) collection) {
                parts.add(each);
            }
        }
        return parts.toArray();
    }

    private void compareLists(ObjectTable.Entry entry, Object[] old, Object[] changed, int start) {
        boolean isResized = old.length != changed.length;
        List<Integer> indices = new ArrayList<>();
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < changed.length && indices.size() <= VALUES_MAX; i++) {
            if (isResized || old[i] != changed[i]) {
                indices.add(start + i);
                values.add(changed[i]);
            }
        }
        report(entry, indices, values, List.of(), isResized ? Arrays.asList(old) : List.of());
    }

    private void compareMembers(ObjectTable.Entry entry, Object[] old, Object[] changed, int width) {
        Map<Object, Object> remaining = new IdentityHashMap<>();
        for (int i = 0; i < old.length; i += width) {
            remaining.put(old[i], old[i + width - 1]);
        }
        List<Object> keys = new ArrayList<>();
        List<Object> values = new ArrayList<>();
        for (int i = 0; i < changed.length; i += width) {
            boolean isKnown = remaining.containsKey(changed[i]);
            if (remaining.remove(changed[i]) != changed[i + width - 1] || !isKnown) {
                keys.add(changed[i]);
                values.add(changed[i + width - 1]);
            }
        }
        List<Object> removed = new ArrayList<>();
        for (int i = 0; i < old.length; i += width) {
            if (remaining.containsKey(old[i])) {
                removed.add(old[i]);
            }
        }
        report(entry, List.of(), values, width == 1 ? List.of() : keys, removed);
    }

    private void report(
            ObjectTable.Entry entry, List<Integer> indices, List<Object> values, List<Object> keys, List<Object> removed) {
        if (values.isEmpty() && removed.isEmpty()) {
            return;
        }
        begin(entry).append("\"indices\":").append(indices.subList(0, Math.min(indices.size(), VALUES_MAX)));
        appendValues("values", values);
        appendValues("keys", keys);
        appendValues("removed", removed);
        json.append(",\"is_partial\":").append(Math.max(values.size(), removed.size()) > VALUES_MAX).append('}');
    }

    private void appendValues(String key, List<Object> values) {
        Json.appendKey(json, key).append('[');
        for (Object value : values.subList(0, Math.min(values.size(), VALUES_MAX))) {
            heap.appendValue(Json.separate(json), value);
        }
        json.append(']');
    }

    private StringBuilder begin(ObjectTable.Entry entry) {
        return Json.separate(json).append('"').append(entry.number).append("\":{");
    }
}
