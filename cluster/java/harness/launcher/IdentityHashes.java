package javacluster.internal;

import java.util.Arrays;
import java.util.HashSet;
import jdk.internal.vm.annotation.ForceInline;
import jdk.internal.vm.annotation.Hidden;
import jdk.internal.vm.annotation.Stable;

/**
 * Detects that the JDK uses an identity hash code for a program: in a hash table, a combined hash code or a
 * {@code toString}. The patched classes of the JDK call it ({@code patches.py}), and get their codes unchanged.
 *
 * <p>Every JVM loads this class with its first {@code HashMap}, so it has no static initialiser.
 */
public final class IdentityHashes {
    private static final int REMEMBERED = 16;

    /** Classes that override {@code hashCode}; null unless a test is watched. */
    private static Class<?>[] overriding;

    /** Once it is true, the JIT compilers treat it as a constant, and remove the patch from the code. */
    @Stable
    private static boolean isDisabled;

    private static int next;
    private static boolean isUsed;

    private IdentityHashes() {}

    /** Follows each call of {@code hashCode}, and returns its result. */
    @ForceInline
    @Hidden
    public static int observe(Object object, int code) {
        if (!isDisabled && overriding != null) {
            check(object, code);
        }
        return code;
    }

    /**
     * Follows each call of {@code System.identityHashCode} that orders two keys with equal hash codes. Tables
     * allow these codes to be equal too, and then order the keys in the same way in every JVM.
     */
    @Hidden
    public static int levelTie(Object key, int code) {
        return 0;
    }

    /** Declares that this JVM will not be shared. */
    static void disable() {
        isDisabled = true;
    }

    /** Starts to watch all threads. */
    static void watch() {
        isUsed = false;
        overriding = new Class<?>[REMEMBERED];
    }

    /** Stops watching, and returns whether an identity hash code was used. */
    static boolean stop() {
        overriding = null;
        return isUsed;
    }

    /** Whether the JDK's classes are patched. Without the image of its modules, they are not. */
    static boolean isDetectable() {
        watch();
        new HashSet<>().add(new Object());
        boolean inTables = stop();
        watch();
        Arrays.hashCode(new Object[] {new Object()});
        boolean inArrays = stop();
        watch();
        new Object().toString();
        return stop() && inTables && inArrays;
    }

    private static void check(Object object, int code) {
        Class<?> type = object.getClass();
        Class<?>[] known = overriding;
        if (known == null || isUsed) {
            return;
        }
        for (Class<?> each : known) {
            if (each == type) {
                return;
            }
        }
        if (code == System.identityHashCode(object)) {
            noteUse(object);
        } else {
            known[Math.floorMod(next++, REMEMBERED)] = type;
        }
    }

    /** Ignores what the JDK hashes for its own purposes, such as linking lambdas and loading locales. */
    private static void noteUse(Object object) {
        boolean isAmbiguous = object instanceof Class || object instanceof Object[];
        if (!(isAmbiguous ? isCallerInternal() : isInternal(object.getClass().getName()))) {
            isUsed = true;
        }
    }

    /** Whether the JDK itself has called the collection that needs the hash code. */
    private static boolean isCallerInternal() {
        String callee = "";
        for (StackTraceElement frame : new Throwable().getStackTrace()) {
            String name = frame.getClassName();
            if (callee.equals("java.util.HashSet") && name.equals("java.util.Arrays")) {
                return frame.getMethodName().equals("deepToString"); // its set only detects cycles
            }
            if (!name.startsWith("java.util.") && !name.equals(IdentityHashes.class.getName())) {
                return isInternal(name);
            }
            callee = name;
        }
        return false;
    }

    private static boolean isInternal(String name) {
        return name.startsWith("java.lang.invoke.")
                || name.startsWith("java.lang.module.")
                || name.startsWith("java.lang.ref.")
                || name.startsWith("java.lang.reflect.")
                || name.startsWith("java.lang.runtime.")
                || name.startsWith("java.lang.classfile.")
                || name.startsWith("java.lang.constant.")
                || name.startsWith("java.lang.ClassLoader")
                || name.startsWith("java.lang.ClassValue")
                || name.equals("java.lang.Module")
                || name.startsWith("java.security.")
                || name.startsWith("jdk.")
                || name.startsWith("sun.")
                || name.startsWith("javacluster.internal.");
    }
}
