package javacluster.trace;

import java.lang.ref.WeakReference;
import java.util.HashMap;
import java.util.Map;

/** Numbers objects by identity, without keeping them alive. */
final class ObjectTable {
    private final Map<Integer, Entry> byHash = new HashMap<>();
    private int count;

    /** An object's number, and what the worker knows of it. */
    static final class Entry extends WeakReference<Object> {
        final int number;
        final Entry next;

        /** The description that was sent last; null while the object is not shown. */
        String json;

        /** The last step that shows the object. */
        int shownAt;

        /** For {@link LargeObjects}: the contents at that step, or null, and the length of a text. */
        Object copy;
        int length;

        Entry(Object object, int number, Entry next) {
            super(object);
            this.number = number;
            this.next = next;
        }
    }

    Entry find(Object object) {
        Integer hash = System.identityHashCode(object);
        Entry first = byHash.get(hash);
        for (Entry entry = first; entry != null; entry = entry.next) {
            if (entry.refersTo(object)) {
                return entry;
            }
        }
        Entry added = new Entry(object, ++count, first);
        byHash.put(hash, added);
        return added;
    }
}
