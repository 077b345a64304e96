package javacluster.internal;

import jdk.internal.vm.annotation.Hidden;

/**
 * Reports that the program itself ends the JVM with exit code 137, which bubblewrap also returns for SIGKILL. The
 * patched class {@code java.lang.Shutdown} calls it ({@code patches.py}).
 *
 * <p>The heap may be full at that time, so nothing here allocates.
 */
public final class HaltReport {
    private static final int KILLED = 137;

    /** The kernel keeps only these bits of an exit status. */
    private static final int EXIT_CODE_MASK = 0xff;

    /** Null until the JVM has its program. */
    private static volatile byte[] record;

    private static volatile boolean isPatched;

    private HaltReport() {}

    /** Precedes the shutdown hooks, and thereby proves that the JDK has the patch. */
    @Hidden
    public static void beforeHooks() {
        isPatched = true;
    }

    /** Precedes the native call that ends the process, after {@code System.exit} and {@code Runtime.halt} alike. */
    @Hidden
    public static void beforeHalt(int status) {
        byte[] report = record;
        if (report != null && (status & EXIT_CODE_MASK) == KILLED) {
            Launcher.write(report);
        }
    }

    static void enable(byte[] report) {
        record = report;
    }

    static boolean isPatched() {
        return isPatched;
    }
}
