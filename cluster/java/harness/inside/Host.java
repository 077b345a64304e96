package javacluster.internal;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FilterOutputStream;
import java.io.OutputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import jdk.internal.access.SharedSecrets;
import jdk.internal.loader.ClassPath;
import jdk.internal.misc.Unsafe;

/** What the launcher needs of the JDK and is not offered, for one that stands inside {@code java.base}. */
final class Host {
    private static final int NESTMATE = 1;  // of the virtual machine: MethodHandleNatives.Constants
    private static final int HIDDEN = 2;
    private static final Unsafe UNSAFE = Unsafe.getUnsafe();
    private static final long TARGET = UNSAFE.objectFieldOffset(FilterOutputStream.class, "out");
    private static final long OTHER_STREAMS = UNSAFE.objectFieldOffset(FileDescriptor.class, "otherParents");

    private Host() {}

    /** The descriptor of a file that is open already. */
    static FileDescriptor descriptor(int number) {
        FileDescriptor descriptor = new FileDescriptor();
        SharedSecrets.getJavaIOFileDescriptorAccess().set(descriptor, number);
        return descriptor;
    }

    /** Makes a descriptor refer to the open file of another. */
    static void assign(FileDescriptor descriptor, FileDescriptor other) {
        var access = SharedSecrets.getJavaIOFileDescriptorAccess();
        access.set(descriptor, access.get(other));
    }

    /** Whether more than one stream was opened on a descriptor. */
    static boolean isShared(FileDescriptor descriptor) {
        return UNSAFE.getReferenceVolatile(descriptor, OTHER_STREAMS) != null;
    }

    /** The stream that a filter writes to. */
    static OutputStream target(FilterOutputStream filter) {
        return (OutputStream) UNSAFE.getReference(filter, TARGET);
    }

    static void setTarget(FilterOutputStream filter, OutputStream target) {
        UNSAFE.putReference(filter, TARGET, target);
    }

    static int bufferSize(BufferedOutputStream stream) {
        return ((byte[]) UNSAFE.getReference(stream, UNSAFE.objectFieldOffset(BufferedOutputStream.class, "buf"))).length;
    }

    /** Replaces the monitor that every exit of Java code takes. With null, each throws NullPointerException. */
    static void setHaltLock(Object lock) {
        UNSAFE.putReferenceVolatile(HaltLock.BASE, HaltLock.OFFSET, lock);
    }

    /** Only protected tests initialise this. */
    private static final class HaltLock {
        static final Field FIELD = find();
        static final Object BASE = UNSAFE.staticFieldBase(FIELD);
        static final long OFFSET = UNSAFE.staticFieldOffset(FIELD);

        private static Field find() {
            try {
                return Class.forName("java.lang.Shutdown").getDeclaredField("haltLock");
            } catch (ReflectiveOperationException missing) {
                throw new ExceptionInInitializerError(missing);
            }
        }
    }

    /** Makes the current thread draw a new seed when it next uses {@code ThreadLocalRandom}. */
    static void resetThreadLocalRandom() {
        UNSAFE.putInt(Thread.currentThread(), UNSAFE.objectFieldOffset(Thread.class, "threadLocalRandomProbe"), 0);
    }

    /** Sets a static field of the JDK that holds an object. */
    static void setStatic(Field field, Object value) throws ReflectiveOperationException {
        UNSAFE.putReferenceVolatile(UNSAFE.staticFieldBase(field), UNSAFE.staticFieldOffset(field), value);
    }

    /** Exports a package of {@code java.base} to one module. */
    static void exportTo(String name, Module module) {
        Object.class.getModule().addExports(name, module);
    }

    /**
     * Exports a package of the launcher to all programs.
     *
     * <p>The JDK's own method links a lambda, which costs 10 ms. On JDK 17, a reflective call of the native method costs far
     * less. Later JDKs implement reflection with method handles, which cost more than the lambda.
     */
    static void exportToPrograms(String name) throws ReflectiveOperationException {
        if ("17".equals(System.getProperty("java.specification.version"))) {
            Method export = Module.class.getDeclaredMethod("addExportsToAllUnnamed0", Module.class, String.class);
            export.setAccessible(true);
            export.invoke(null, Object.class.getModule(), name);
        } else {
            SharedSecrets.getJavaLangAccess().addExportsToAllUnnamed(Object.class.getModule(), name);
        }
    }

    /** Gives the class loader of programs the class path that {@code java -cp} would have given it. */
    static void setClassPath(ClassLoader system, String path) {
        ClassPath.set(system, path);
    }

    /** An object of the class in these bytes: hidden, of the type's nest, and no constructor is called. */
    static Object made(Class<?> type, String name, byte[] bytes) throws ReflectiveOperationException {
        Class<?> hidden = SharedSecrets.getJavaLangAccess()
                .defineClass(type.getClassLoader(), type, name, bytes, null, false, HIDDEN | NESTMATE, null);
        return UNSAFE.allocateInstance(hidden);
    }
}
