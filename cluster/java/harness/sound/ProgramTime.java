package javacluster.sound;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/** Replaces the methods of {@code Thread} and {@code System} in a test, so that the program shares the devices' clock. */
public final class ProgramTime {
    private ProgramTime() { }

    public static long nanoTime() {
        return System.nanoTime() + Clock.getSkippedNanos();
    }

    public static long currentTimeMillis() {
        return System.currentTimeMillis() + TimeUnit.NANOSECONDS.toMillis(Clock.getSkippedNanos());
    }

    public static void sleep(long millis) throws InterruptedException {
        Thread.sleep(Math.min(millis, 0)); // throws for a negative time or an interrupt
        sleepNanos(TimeUnit.MILLISECONDS.toNanos(millis));
    }

    public static void sleep(long millis, int nanos) throws InterruptedException {
        Thread.sleep(0, nanos);
        sleep(millis);
    }

    public static void sleep(Duration duration) throws InterruptedException {
        sleepNanos(TimeUnit.NANOSECONDS.convert(duration));
    }

    /** Runs before {@code TimeUnit.sleep}, which then gets its unit back, and the time of {@link #getRemainder}. */
    public static TimeUnit sleepAhead(TimeUnit unit, long time) throws InterruptedException {
        sleepNanos(unit.toNanos(time));
        return unit;
    }

    public static long getRemainder() {
        return 0;
    }

    private static void sleepNanos(long nanos) throws InterruptedException {
        long deadline = Clock.after(nanos);
        synchronized (Clock.LOCK) {
            Clock.beginSleep();
            while (Clock.now() < deadline && !Thread.currentThread().isInterrupted()) {
                try {
                    Clock.await(deadline);
                } catch (InterruptedException interrupt) {
                    Thread.currentThread().interrupt();
                }
            }
        }
        if (Thread.interrupted()) {
            throw new InterruptedException("sleep interrupted");
        }
    }
}
