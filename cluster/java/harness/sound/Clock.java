package javacluster.sound;

import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The time that the devices follow.
 *
 * <p>In a test, it jumps to the next deadline whenever all threads wait. Sound then takes no real time, and its events
 * still come in their order.
 *
 * <p>In a test, waiting in {@code write}, {@code drain} or {@code sleep}, and polling a device are skipped. {@code
 * nanoTime} and {@code currentTimeMillis} include the skipped time.
 *
 * <p>If the program reads the time from {@code java.time}, {@code Date} or {@code Calendar}, or has virtual threads, no
 * wait is skipped in the first half of the time limit. Waits are skipped in the second half, and these three clocks do
 * not include the skipped time.
 *
 * <p>Waiting for a listener or for another thread takes 50 ms. In the first half of the time limit, each {@code sleep}
 * during such a wait also takes up to 50 ms.
 *
 * <p>Other timeouts, as in a {@code Timer} or in a jar's {@code sleep}, take real time. While a thread waits for such a
 * timeout or for a {@code synchronized} block, no wait is skipped in the first half of the time limit. In the second
 * half, a skipped {@code sleep} can end before a shorter timeout.
 *
 * <p>No wait is skipped while a thread computes, or polls a variable in an empty loop.
 *
 * <p>A program that leaves a sequencer open ends after the tune, unless the sequencer has recorded.
 *
 * <p>After 20 minutes of sound, no more waits are skipped. If {@code main} has ended by then, a thread that keeps the
 * program alive gets an {@code IllegalStateException} from its wait.
 */
final class Clock {
    /** Guards the clock and all devices. Programs wait on a line's own monitor. */
    static final Object LOCK = new Object();

    private static final long NEVER = Long.MAX_VALUE;
    private static final long ORIGIN = System.nanoTime();
    private static final long WAIT_MAX = TimeUnit.DAYS.toNanos(365);
    /** Without this limit, endless music would use all CPU time. */
    private static final long SKIPPED_MAX = TimeUnit.MINUTES.toNanos(20);
    private static final long RECHECK = TimeUnit.MILLISECONDS.toNanos(5);
    /** A program that asks a device this often is waiting for it in an empty loop. */
    private static final int BUSY_POLLS = 10_000;
    private static final long BUSY_STEP = TimeUnit.MILLISECONDS.toNanos(5);

    private static final Map<Thread, Long> DEADLINES = new HashMap<>();
    private static final ThreadLocal<Integer> POLLS = ThreadLocal.withInitial(() -> 0);
    /** Null unless the clock skips. */
    private static ProgramThreads threads;
    private static volatile long skipped;

    private Clock() { }

    static void startSkipping() {
        synchronized (LOCK) {
            if (threads == null) {
                threads = new ProgramThreads(Patience.read(ORIGIN));
                signal();
            }
        }
    }

    static long getSkippedNanos() {
        return skipped;
    }

    /** Returns the nanoseconds since the clock's start. */
    static long now() {
        return System.nanoTime() - ORIGIN + skipped;
    }

    static long after(long nanos) {
        return now() + Math.min(nanos, WAIT_MAX);
    }

    /** Ends all waits, because a device has changed. This and the following methods need the lock. */
    static void signal() {
        DEADLINES.replaceAll((thread, deadline) -> 0L);
        if (threads != null) {
            threads.markActive();
        }
        LOCK.notifyAll();
    }

    /** Delays the next jump, because a program may sleep to let a thread work that it has just woken. */
    static void beginSleep() {
        if (threads != null) {
            threads.markAllActive();
        }
    }

    /** Counts a question about a device's progress. */
    static void poll() {
        if (POLLS.get() < BUSY_POLLS) {
            POLLS.set(POLLS.get() + 1);
        } else if (maySkip()) {
            skipTowards(after(BUSY_STEP));
        }
    }

    static void awaitSignal() throws InterruptedException {
        await(NEVER);
    }

    /** Waits for a deadline or a signal. */
    static void await(long deadline) throws InterruptedException {
        Thread current = Thread.currentThread();
        DEADLINES.put(current, deadline);
        POLLS.remove();
        try {
            while (now() < DEADLINES.get(current)) {
                waitOnce(deadline);
            }
        } finally {
            DEADLINES.remove(current);
        }
    }

    private static void waitOnce(long deadline) throws InterruptedException {
        if (deadline == NEVER) {
            LOCK.wait();
        } else if (threads == null) {
            TimeUnit.NANOSECONDS.timedWait(LOCK, deadline - now());
        } else {
            if (maySkip()) {
                skipTowards(deadline);
            } else if (!Thread.currentThread().isDaemon() && ProgramThreads.hasMainEnded()) {
                throw new IllegalStateException("The test ends this endless sound, because main has ended");
            }
            TimeUnit.NANOSECONDS.timedWait(LOCK, Math.min(deadline - now(), RECHECK));
        }
    }

    private static boolean maySkip() {
        return threads != null && skipped < SKIPPED_MAX;
    }

    private static void skipTowards(long deadline) {
        long next = DEADLINES.isEmpty() ? deadline : Math.min(deadline, Collections.min(DEADLINES.values()));
        long gap = next - now();
        if (gap > 0 && threads.areWaiting(DEADLINES.keySet())) {
            skipped = Math.min(skipped + gap, SKIPPED_MAX);
            if (next < deadline) {
                LOCK.notifyAll();
            }
        }
    }
}
