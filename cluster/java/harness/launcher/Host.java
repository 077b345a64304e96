package javacluster.internal;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FilterOutputStream;
import java.io.OutputStream;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles.Lookup;
import java.lang.invoke.MethodType;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.util.List;
import sun.misc.Unsafe;
import sun.reflect.ReflectionFactory;

/**
 * What the launcher needs of the JDK and is not offered, for one that stands beside it on the boot class path.
 *
 * <p>It calls constructors that are not public: the factory for serialization libraries hands them out on each JDK from
 * 17 on, without a warning and without a flag that would open the JDK to programs, too. Of {@code Unsafe}, only the
 * methods that access memory are deprecated (JEP 498), and none of those is called.
 */
final class Host {
    private static final ReflectionFactory FACTORY = ReflectionFactory.getReflectionFactory();
    private static final Unsafe UNSAFE = unsafe();
    private static final VarHandle NUMBER = field(FileDescriptor.class, "fd", int.class);
    private static final VarHandle OTHER_STREAMS = field(FileDescriptor.class, "otherParents", List.class);
    private static final VarHandle TARGET = field(FilterOutputStream.class, "out", OutputStream.class);

    static {
        isShared(FileDescriptor.err);  // links the call while there is memory
    }

    private Host() {}

    /** The descriptor of a file that is open already. */
    static FileDescriptor descriptor(int number) throws ReflectiveOperationException {
        return constructor(FileDescriptor.class, int.class).newInstance(number);
    }

    /** Makes a descriptor refer to the open file of another. */
    static void assign(FileDescriptor descriptor, FileDescriptor other) {
        NUMBER.set(descriptor, (int) NUMBER.get(other));
    }

    /** Whether more than one stream was opened on a descriptor. */
    static boolean isShared(FileDescriptor descriptor) {
        return (List<?>) OTHER_STREAMS.getVolatile(descriptor) != null;
    }

    /** The stream that a filter writes to. */
    static OutputStream target(FilterOutputStream filter) {
        return (OutputStream) TARGET.get(filter);
    }

    static void setTarget(FilterOutputStream filter, OutputStream target) {
        TARGET.set(filter, target);
    }

    static int bufferSize(BufferedOutputStream stream) {
        return ((byte[]) field(BufferedOutputStream.class, "buf", byte[].class).get(stream)).length;
    }

    /** Replaces the monitor that every exit of Java code takes. With null, each throws NullPointerException. */
    static void setHaltLock(Object lock) {
        HaltLock.FIELD.setVolatile(lock);
    }

    /** Only protected tests initialise this. */
    private static final class HaltLock {
        static final VarHandle FIELD = find();

        private static VarHandle find() {
            try {
                Class<?> type = Class.forName("java.lang.Shutdown");
                return all(type).findStaticVarHandle(type, "haltLock", Object.class);
            } catch (ReflectiveOperationException missing) {
                throw new ExceptionInInitializerError(missing);
            }
        }
    }

    /** Makes the current thread draw a new seed when it next uses {@code ThreadLocalRandom}. */
    static void resetThreadLocalRandom() {
        field(Thread.class, "threadLocalRandomProbe", int.class).set(Thread.currentThread(), 0);
    }

    /** Sets a static field of the JDK that holds an object. */
    static void setStatic(Field field, Object value) throws ReflectiveOperationException {
        all(field.getDeclaringClass()).unreflectVarHandle(field).setVolatile(value);
    }

    /** Exports a package of {@code java.base} to one module. */
    static void exportTo(String name, Module module) throws Throwable {
        MethodType type = MethodType.methodType(void.class, String.class, Module.class);
        all(Module.class).findVirtual(Module.class, "implAddExports", type).invoke(Object.class.getModule(), name, module);
    }

    /** Exports a package of the launcher to all programs. On the boot class path, each package is exported already. */
    static void exportToPrograms(String name) throws ReflectiveOperationException {}

    /** Gives the class loader of programs the class path that {@code java -cp} would have given it. */
    static void setClassPath(ClassLoader system, String path) throws Throwable {
        Class<?> type = Class.forName("jdk.internal.loader.URLClassPath");
        MethodHandle made = all(type)
                .findConstructor(type, MethodType.methodType(void.class, String.class, boolean.class));
        Class<?> loader = system.getClass().getSuperclass();
        MethodHandle set = all(loader).findVirtual(loader, "setClassPath", MethodType.methodType(void.class, type));
        set.invoke(system, made.invoke(path, false));
    }

    /** An object of the class in these bytes: hidden, of the type's nest, and no constructor is called. */
    static Object made(Class<?> type, String name, byte[] bytes) throws ReflectiveOperationException {
        Class<?> hidden = all(type).defineHiddenClass(bytes, false, Lookup.ClassOption.NESTMATE).lookupClass();
        return UNSAFE.allocateInstance(hidden);
    }

    /** Whatever the type itself may do; privateLookupIn would give less to who is in another module. */
    private static Lookup all(Class<?> type) throws ReflectiveOperationException {
        return constructor(Lookup.class, Class.class).newInstance(type);
    }

    @SuppressWarnings("unchecked")
    private static <T> Constructor<T> constructor(Class<T> type, Class<?>... parameters)
            throws ReflectiveOperationException {
        return (Constructor<T>) FACTORY.newConstructorForSerialization(type, type.getDeclaredConstructor(parameters));
    }

    private static VarHandle field(Class<?> owner, String name, Class<?> type) {
        try {
            return all(owner).findVarHandle(owner, name, type);
        } catch (ReflectiveOperationException missing) {
            throw new ExceptionInInitializerError(missing);
        }
    }

    private static Unsafe unsafe() {
        try {
            Field only = Unsafe.class.getDeclaredField("theUnsafe");
            only.setAccessible(true);
            return (Unsafe) only.get(null);
        } catch (ReflectiveOperationException missing) {
            throw new ExceptionInInitializerError(missing);
        }
    }
}
