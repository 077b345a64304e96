package javacluster.internal;

import java.io.FileDescriptor;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.function.Function;
import java.util.zip.ZipEntry;
import jdk.internal.access.JavaIOFileDescriptorAccess;
import jdk.internal.access.SharedSecrets;
import sun.nio.ch.FileKey;

/**
 * Lets the driver of unit tests refuse a file that was just opened. {@code patches.py} inserts the calls.
 *
 * <p>The check takes the open file and not its path, which has many spellings, and whose meaning another thread can change.
 */
public final class OpenHook {
    /** Several times the depth at which {@link #check} has taken the descriptor from its stream. */
    private static final int RESERVED_FRAMES = 64;

    private static volatile Function<Object, String> guard;

    private OpenHook() {}

    /** The guard gets an object that identifies the file's inode, or a jar's entry, and returns why it is refused, or null. */
    public static void install(Function<Object, String> installed) {
        guard = installed;
    }

    /** Precedes the opening of a stream: if the stack overflowed only in the check, a finalizer would get the open stream. */
    public static void reserveStack() {
        if (guard != null) {
            descend(RESERVED_FRAMES);
        }
    }

    private static int descend(int frames) {
        return frames == 0 ? 0 : descend(frames - 1) + 1;
    }

    /** Follows the opening of a stream of {@code java.io}, which has no file unless the check returns. */
    public static void check(FileDescriptor descriptor) throws IOException {
        if (guard != null) {
            JavaIOFileDescriptorAccess access = SharedSecrets.getJavaIOFileDescriptorAccess();
            int number = access.get(descriptor);
            access.set(descriptor, -1);
            access.set(descriptor, check(number));
        }
    }

    /** Precedes the reading of a jar's entry as a resource, which opens no file: it shares the class loader's. */
    public static void check(ZipEntry entry) throws IOException {
        String refusal = guard == null ? null : guard.apply(entry);
        if (refusal != null) {
            throw new FileNotFoundException(refusal);
        }
    }

    /** Follows each opening by {@code java.nio}, and returns its descriptor. */
    public static int check(int number) throws IOException {
        if (guard != null) {
            FileDescriptor descriptor = Host.descriptor(number);
            String refusal = guard.apply(FileKey.create(descriptor));
            if (refusal != null) {
                SharedSecrets.getJavaIOFileDescriptorAccess().close(descriptor);
                throw new FileNotFoundException(refusal);
            }
        }
        return number;
    }
}
