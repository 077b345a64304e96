package javacluster.internal;

import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.util.function.Predicate;
import jdk.internal.misc.Unsafe;

/**
 * Gets the path of each file operation before it begins. {@code patches.py} inserts the calls.
 *
 * <p>The paths go to {@link FileLog}. The driver of protected tests can also refuse to move or delete a path.
 */
public final class FileHook {
    /** The bits of {@code O_WRONLY} and {@code O_RDWR}. */
    private static final int WRITE_FLAGS = 3;

    /** The mode {@code rw} of a {@code RandomAccessFile}. */
    private static final int WRITE_MODE = 2;

    private static volatile Predicate<String> isFixed;

    private FileHook() {}

    /** Takes the test for paths that must be neither moved, replaced nor deleted. */
    public static void install(Predicate<String> installed) {
        isFixed = installed;
    }

    /** The path is a string or a {@code Path} of the JDK, as in the following methods. */
    public static void examine(Object path) {
        FileLog.note(path, FileLog.EXAMINED);
    }

    public static void read(Object path) {
        FileLog.note(path, FileLog.READ);
    }

    public static void write(Object path) {
        FileLog.note(path, FileLog.WRITTEN);
    }

    public static void open(Object path, int flags) {
        FileLog.note(path, (flags & WRITE_FLAGS) == 0 ? FileLog.READ : FileLog.WRITTEN);
    }

    public static void openRandomAccess(Object path, int mode) {
        FileLog.note(path, (mode & WRITE_MODE) == 0 ? FileLog.READ : FileLog.WRITTEN);
    }

    public static void remove(Object path) throws IOException {
        if (refuses(path)) {
            throw new AccessDeniedException(path.toString(), null, "it belongs to the tests");
        }
    }

    /** Follows {@code File.isInvalid} and replaces its result, as the next two methods do. */
    public static boolean examineFile(File file, boolean isInvalid) {
        if (!isInvalid && FileLog.isOn()) {
            examine(PathField.read(file));
        }
        return isInvalid;
    }

    public static boolean writeFile(File file, boolean isInvalid) {
        if (!isInvalid && FileLog.isOn()) {
            write(PathField.read(file));
        }
        return isInvalid;
    }

    public static boolean removeFile(File file, boolean isInvalid) {
        return isInvalid || (isFixed != null || FileLog.isOn()) && refuses(PathField.read(file));
    }

    private static boolean refuses(Object path) {
        boolean isRefused = isFixed != null && isFixed.test(path.toString());
        FileLog.note(path, isRefused ? FileLog.READ_ONLY : FileLog.WRITTEN);
        return isRefused;
    }

    /** Native code uses this field, whatever a subclass returns from {@code getPath}. */
    private static final class PathField {
        private static final Unsafe UNSAFE = Unsafe.getUnsafe();
        private static final long OFFSET = UNSAFE.objectFieldOffset(File.class, "path");

        static String read(File file) {
            return (String) UNSAFE.getReference(file, OFFSET);
        }
    }
}
