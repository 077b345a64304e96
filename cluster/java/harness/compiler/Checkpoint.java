package javacluster.internal;

import java.io.Writer;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.ResourceBundle;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.tools.FileObject;
import javax.tools.JavaFileManager;
import jdk.internal.misc.Unsafe;

/**
 * The value of each field and array element that can be reached from one of javac's objects.
 *
 * <p>After {@link #restore}, these objects refer only to each other again, so whatever javac has created since is garbage.
 * This needs no knowledge of javac's tables and caches, which differ between JDKs. It uses {@code Unsafe}, because
 * reflection would take longer than a compilation.
 */
final class Checkpoint {
    private static final Unsafe UNSAFE = Unsafe.getUnsafe();

    /** Values, and what new contexts share too: the JVM's own objects, files and output. These are not saved. */
    private static final List<Class<?>> SHARED_TYPES = List.of(
            String.class, Boolean.class, Character.class, Byte.class, Short.class, Integer.class, Long.class, Float.class,
            Double.class, Enum.class, Locale.class, Pattern.class, Runtime.Version.class,
            Class.class, ClassLoader.class, ResourceBundle.class, ReferenceQueue.class,
            JavaFileManager.class, JavaFileManager.Location.class, FileObject.class, Path.class, Writer.class);

    private static final Set<String> SHARED_PACKAGES = Set.of("com.sun.tools.javac.file", "com.sun.tools.javac.platform");

    /** Beside javac's own, the objects whose whole state is in their fields. */
    private static final Set<Class<?>> SAVED_TYPES = Set.of(Object.class, StringBuilder.class);

    private static final Set<String> SAVED_PACKAGES =
            Set.of("java.util", "java.util.concurrent.atomic", "java.util.function", "java.lang.ref");

    /** So many objects stay in the CPU's cache while one of their fields after the other is restored. */
    private static final int BATCH_SIZE = 128;

    private final List<Saved> saved = new ArrayList<>();

    /** Keeps the collector from clearing weak and soft references, which could not be undone. */
    private final List<Object> referents = new ArrayList<>();

    /** @throws UnsupportedOperationException if an object is of a class that is neither saved nor shared */
    Checkpoint(Object root) {
        Map<Class<?>, Instances> found = new HashMap<>();
        Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<Object> pending = new ArrayDeque<>(List.of(root));
        while (!pending.isEmpty()) {
            Object next = pending.pop();
            Instances instances = found.computeIfAbsent(next.getClass(), Instances::new);
            if (!instances.areShared && visited.add(next)) {
                visit(next, instances, pending);
            }
        }
        for (Instances instances : found.values()) {
            List<Object> objects = instances.objects;
            for (int start = 0; start < objects.size(); start += BATCH_SIZE) {
                int end = Math.min(start + BATCH_SIZE, objects.size());
                saveFields(objects.subList(start, end).toArray(), instances.mutable);
            }
        }
    }

    void restore() {
        saved.forEach(Saved::restore);
    }

    private void saveFields(Object[] objects, List<Field> fields) {
        for (long offset : locateReferences(fields)) {
            saved.add(SavedReferences.copy(objects, offset));
        }
        for (long offset : locateWords(fields)) {
            saved.add(SavedWords.copy(objects, offset));
        }
    }

    private void visit(Object object, Instances instances, Deque<Object> pending) {
        instances.objects.add(object);
        for (long offset : instances.links) {
            follow(UNSAFE.getReference(object, offset), pending);
        }
        if (object.getClass().isArray()) {
            saved.add(SavedArray.copy(object));
        }
        if (object instanceof Object[] elements) {
            for (Object element : elements) {
                follow(element, pending);
            }
        } else if (object instanceof Reference<?> reference) {
            Object referent = reference.get();
            referents.add(referent);
            follow(referent, pending);
        }
    }

    private static void follow(Object object, Deque<Object> pending) {
        if (object != null) {
            pending.push(object);
        }
    }

    private static boolean isShared(Class<?> type) {
        return !type.isArray() && SHARED_PACKAGES.contains(type.getPackageName())
                || SHARED_TYPES.stream().anyMatch(shared -> shared.isAssignableFrom(type));
    }

    private static boolean canSave(Class<?> type) {
        return type.isArray()
                || type.isHidden() // a lambda
                || "jdk.compiler".equals(type.getModule().getName())
                || SAVED_TYPES.contains(type)
                || SAVED_PACKAGES.contains(type.getPackageName());
    }

    /** Lists the instance fields, without those of a {@link Reference}, which belong to the collector. */
    private static List<Field> listFields(Class<?> type) {
        List<Field> found = new ArrayList<>();
        for (Class<?> at = type; at != null && at.getPackage() != Reference.class.getPackage(); at = at.getSuperclass()) {
            Collections.addAll(found, at.getDeclaredFields());
        }
        found.removeIf(field -> Modifier.isStatic(field.getModifiers()));
        return found;
    }

    private static int[] locateReferences(List<Field> fields) {
        return fields.stream().filter(field -> !field.getType().isPrimitive()).mapToInt(Checkpoint::locate).toArray();
    }

    /** Returns the offsets of the aligned 32-bit words with primitive fields. No reference or header shares such a word. */
    private static int[] locateWords(List<Field> fields) {
        IntStream.Builder offsets = IntStream.builder();
        for (Field field : fields) {
            if (field.getType().isPrimitive()) {
                offsets.add(locate(field) / Integer.BYTES * Integer.BYTES);
            }
            if (field.getType() == long.class || field.getType() == double.class) {
                offsets.add(locate(field) + Integer.BYTES);
            }
        }
        return offsets.build().distinct().toArray();
    }

    private static int locate(Field field) {
        return Math.toIntExact(UNSAFE.objectFieldOffset(field));
    }

    /** The objects of one class that were found so far. */
    private static final class Instances {
        private final List<Object> objects = new ArrayList<>();
        private final boolean areShared;
        private final int[] links;
        private final List<Field> mutable;

        Instances(Class<?> type) {
            areShared = isShared(type);
            if (!areShared && !canSave(type)) {
                throw new UnsupportedOperationException("the state of " + type.getName() + " can't be saved");
            }
            List<Field> all = areShared ? List.of() : listFields(type);
            links = locateReferences(all);
            mutable = all.stream().filter(field -> !Modifier.isFinal(field.getModifiers())).toList();
        }
    }

    private interface Saved {
        void restore();
    }

    /** One reference field in objects of one class. */
    private record SavedReferences(Object[] objects, long offset, Object[] values) implements Saved {
        static SavedReferences copy(Object[] objects, long offset) {
            Object[] values = new Object[objects.length];
            Arrays.setAll(values, at -> UNSAFE.getReference(objects[at], offset));
            return new SavedReferences(objects, offset, values);
        }

        /** Writes only what has changed: the collector scans each old object that was written to. */
        @Override
        public void restore() {
            for (int at = 0; at < objects.length; at++) {
                if (UNSAFE.getReference(objects[at], offset) != values[at]) {
                    UNSAFE.putReference(objects[at], offset, values[at]);
                }
            }
        }
    }

    /** One word of primitive fields in objects of one class. */
    private record SavedWords(Object[] objects, long offset, int[] values) implements Saved {
        static SavedWords copy(Object[] objects, long offset) {
            int[] values = new int[objects.length];
            Arrays.setAll(values, at -> UNSAFE.getInt(objects[at], offset));
            return new SavedWords(objects, offset, values);
        }

        @Override
        public void restore() {
            for (int at = 0; at < objects.length; at++) {
                UNSAFE.putInt(objects[at], offset, values[at]);
            }
        }
    }

    private record SavedArray(Object array, Object elements, int length) implements Saved {
        static SavedArray copy(Object array) {
            int length = Array.getLength(array);
            Object elements = Array.newInstance(array.getClass().getComponentType(), length);
            System.arraycopy(array, 0, elements, 0, length);
            return new SavedArray(array, elements, length);
        }

        @Override
        public void restore() {
            System.arraycopy(elements, 0, array, 0, length);
        }
    }
}
