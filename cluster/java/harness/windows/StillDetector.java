package javacluster.windows;

import java.util.concurrent.TimeUnit;

/**
 * Tells from samples whether the pictures of a program that is never idle have stopped changing.
 *
 * <p>The worker can't tell a timer that only repaints from a timer that will draw something new later. A still program
 * therefore runs until its time limit, and its shutdown hooks do not run. To detect a still program, the worker
 * compares pictures about three times a second, for at least a second. A program is not still if its event thread
 * hangs, or if its threads stay blocked at {@code synchronized}.
 */
final class StillDetector {
    private static final long STILL_MIN_NANOS = TimeUnit.SECONDS.toNanos(1);
    /** Fewer samples in a row may be due to a busy host, or to a lock that is held briefly. */
    private static final int STUCK_SAMPLES = 4;

    private boolean sampled;
    private int stuckSamples;
    private long checksum;
    private long firstNanos;
    private long changedNanos;

    void addSample(long picturesChecksum, boolean stuck) {
        stuckSamples = stuck ? stuckSamples + 1 : 0;
        long now = System.nanoTime();
        if (!sampled) {
            firstNanos = now;
        }
        if (!sampled || checksum != picturesChecksum) {
            changedNanos = now;
        }
        sampled = true;
        checksum = picturesChecksum;
    }

    /** Returns whether the second half of the sampled time had no change. A program that hangs is not still. */
    boolean isStill() {
        long unchangedNanos = System.nanoTime() - changedNanos;
        return sampled && stuckSamples < STUCK_SAMPLES && unchangedNanos >= Math.max(changedNanos - firstNanos, STILL_MIN_NANOS);
    }
}
