package javacluster.internal;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** Creates annotations from the proxy classes that {@code Lambdas.java} has added to JUnit's jars. */
public final class LinkedProxies {
    private static final String PREFIX = "org.junit.linked.Proxy-";

    /** By the name of the annotation; {@code Object} stands for none. */
    private static final Map<String, Class<?>> CLASSES = new ConcurrentHashMap<>();

    private LinkedProxies() {}

    /** Stands before the JDK's method in {@code AnnotationParser}. */
    public static Object newProxyInstance(ClassLoader loader, Class<?>[] types, InvocationHandler handler)
            throws ReflectiveOperationException {
        String name = types[0].getName();
        Class<?> linked = CLASSES.get(name);
        if (linked == null) {
            linked = find(name);
            CLASSES.put(name, linked);
        }
        return types[0].isAssignableFrom(linked)
                ? linked.getConstructor(InvocationHandler.class).newInstance(handler)
                : Proxy.newProxyInstance(loader, types, handler);
    }

    private static Class<?> find(String name) {
        try {
            Class<?> type = Class.forName(PREFIX.concat(name.replace('.', '-')), false, ClassLoader.getSystemClassLoader());
            return Libraries.has(type) ? type : Object.class;  // a submitted file may have that name too
        } catch (ClassNotFoundException | LinkageError missing) {
            return Object.class;
        }
    }
}
