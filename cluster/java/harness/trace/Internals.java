package javacluster.trace;

import java.lang.invoke.MethodHandles.Lookup;
import java.lang.invoke.MethodType;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives the tracer the JDK's private members, without a flag that would open them to the program too.
 *
 * <p>As in the launcher's {@code Host}, the factory for serialization libraries provides a privileged lookup.
 */
final class Internals {
    private final Method setAccessible;
    private final Map<String, Field> fields = new HashMap<>();

    Internals() throws Throwable {
        Class<?> factoryType = Class.forName("sun.reflect.ReflectionFactory");
        Object factory = factoryType.getMethod("getReflectionFactory").invoke(null);
        Constructor<?> constructor = (Constructor<?>) factoryType
                .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
                .invoke(factory, Lookup.class, Lookup.class.getDeclaredConstructor(Class.class));
        Lookup lookup = (Lookup) constructor.newInstance(AccessibleObject.class);
        setAccessible = AccessibleObject.class.getDeclaredMethod("setAccessible0", boolean.class);
        MethodType type = MethodType.methodType(boolean.class, boolean.class);
        boolean isAccessible = (boolean) lookup.findVirtual(AccessibleObject.class, "setAccessible0", type)
                .invokeExact((AccessibleObject) setAccessible, true);
        if (!isAccessible) {
            throw new IllegalAccessException("setAccessible0");
        }
    }

    Field findField(String owner, String name) throws ReflectiveOperationException {
        return open(Class.forName(owner).getDeclaredField(name));
    }

    /** Returns the value of a field that the class {@code owner} declares. */
    Object read(Object object, String owner, String name) throws ReflectiveOperationException {
        String key = owner.concat(".").concat(name);
        if (!fields.containsKey(key)) {
            fields.put(key, findField(owner, name));
        }
        return fields.get(key).get(object);
    }

    Method findMethod(String owner, String name, Class<?>... parameters) throws ReflectiveOperationException {
        return open(Class.forName(owner).getDeclaredMethod(name, parameters));
    }

    <T extends AccessibleObject> T open(T member) throws ReflectiveOperationException {
        setAccessible.invoke(member, true);
        return member;
    }
}
