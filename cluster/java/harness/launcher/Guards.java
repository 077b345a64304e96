package javacluster.internal;

import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;
import java.lang.invoke.TypeDescriptor;
import java.lang.runtime.ObjectMethods;
import java.util.Objects;

/**
 * Leaves a test to a JVM of its own where a shared one could change its result. {@code sharing_guards.py} inserts the
 * calls into the program's code.
 */
public final class Guards {
    /** A part of a smaller stack may be less than the JVM's minimum, to which it would be raised. */
    private static final long THREAD_STACK_MIN = 4 << 20;

    /** {@code shared_jvm.py: DIVISOR}. */
    private static final int STACK_DIVISOR = 4;

    private Guards() {}

    /** Precedes each use of a member of the JDK that is not on the allowlist. */
    public static void leaveAllowlist() {
        SharedJvm.refuse();
    }

    /** Begins each handler that could hide an error, which the smaller stack or an earlier test's garbage may cause. */
    public static void checkCaught(Throwable caught) {
        if (caught instanceof Error && !SharedJvm.isExit(caught)) {
            SharedJvm.giveUp();
        }
    }

    /** Precedes each reading of a clock. */
    public static void readClock() {
        SharedJvm.countClockReading();
    }

    /** Gives a thread a part of the stack that it asks for, as the main thread has. */
    public static long reduceStack(long bytes) {
        if (bytes < THREAD_STACK_MIN) {
            SharedJvm.refuse();
        }
        return bytes / STACK_DIVISOR;
    }

    /** Follows each call of {@code hashCode}, and returns its result. */
    public static int checkHashCode(Object object, int code) {
        if (code == System.identityHashCode(object)) {
            SharedJvm.refuse();
        }
        return code;
    }

    /**
     * Replaces {@link ObjectMethods#bootstrap}, which links the implicit methods of a record. From JDK 26 on, that method
     * generates code that hashes the components, and no patch reaches such code.
     */
    public static Object bootstrap(
            MethodHandles.Lookup lookup,
            String method,
            TypeDescriptor type,
            Class<?> recordClass,
            String names,
            MethodHandle... getters)
            throws Throwable {
        MethodHandle[] components = method.equals("hashCode") ? hashReferences(getters) : getters;
        return ObjectMethods.bootstrap(lookup, method, type, recordClass, names, components);
    }

    /** Lets the patched {@link Objects} hash each reference. An {@code int} is its own hash code, so results are equal. */
    private static MethodHandle[] hashReferences(MethodHandle[] getters) throws ReflectiveOperationException {
        MethodType hashType = MethodType.methodType(int.class, Object.class);
        MethodHandle hash = MethodHandles.publicLookup().findStatic(Objects.class, "hashCode", hashType);
        MethodHandle[] components = getters.clone();
        for (int index = 0; index < getters.length; index++) {
            Class<?> type = getters[index].type().returnType();
            if (!type.isPrimitive()) {
                MethodHandle typedHash = hash.asType(hashType.changeParameterType(0, type));
                components[index] = MethodHandles.filterReturnValue(getters[index], typedHash);
            }
        }
        return components;
    }
}
