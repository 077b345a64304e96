package javacluster.sound;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;

/**
 * The first part of a test's time limit, in which the clock makes no jump that the program could notice.
 *
 * @param noticesJumps the program has clocks or threads that a jump would leave behind
 */
record Patience(long endNanos, boolean noticesJumps) {
    /** Reads the file that {@code windows/sound.py} creates. */
    static Patience read(long startNanos) {
        try (var file = new DataInputStream(Patience.class.getResourceAsStream("/META-INF/javacluster-patience"))) {
            return new Patience(startNanos + TimeUnit.MILLISECONDS.toNanos(file.readLong()), file.readBoolean());
        } catch (IOException error) {
            throw new UncheckedIOException(error);
        }
    }

    boolean lasts() {
        return System.nanoTime() - endNanos < 0;
    }

    boolean forbidsJumps() {
        return noticesJumps && lasts();
    }
}
