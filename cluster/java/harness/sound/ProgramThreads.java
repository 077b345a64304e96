package javacluster.sound;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;

/** Tells the clock whether the program does nothing but wait. */
final class ProgramThreads {
    /** A thread that was woken still looks waiting until it gets a CPU. */
    private static final long WAKING = TimeUnit.MILLISECONDS.toNanos(50);
    /** The thread in which the JVM waits for the others after the end of {@code main}. */
    private static final String EXIT_THREAD = "DestroyJavaVM";

    private final Patience patience;
    private final Map<Thread, Long> waitingSince = new WeakHashMap<>();

    ProgramThreads(Patience patience) {
        this.patience = patience;
    }

    /** Notes that the current thread may have woken any other. */
    void markAllActive() {
        if (patience.lasts()) {
            waitingSince.clear();
        }
    }

    /** Notes that the current thread has run, which the samples of its state may have missed. */
    void markActive() {
        waitingSince.remove(Thread.currentThread());
    }

    static boolean hasMainEnded() {
        return list().stream().anyMatch(thread -> thread.getName().equals(EXIT_THREAD));
    }

    /** Returns whether all other threads wait, and the program is not about to end. */
    boolean areWaiting(Set<Thread> onClock) {
        if (patience.forbidsJumps()) {
            return false;
        }
        boolean allWait = true;
        boolean staysAlive = false;
        for (Thread thread : list()) {
            if (thread.getName().equals(EXIT_THREAD)) {
                continue;
            }
            staysAlive |= !thread.isDaemon();
            if (thread == Thread.currentThread() || onClock.contains(thread)) {
                waitingSince.remove(thread);
            } else {
                allWait &= waitsElsewhere(thread);
            }
        }
        return allWait && staysAlive;
    }

    private boolean waitsElsewhere(Thread thread) {
        long now = System.nanoTime();
        Thread.State state = thread.getState();
        // A timer, or a thread that needs the clock's lock, must not be overtaken. Both look like a wait for the sound's end.
        boolean mayContinue = state != Thread.State.WAITING && patience.lasts();
        if (mayContinue || state == Thread.State.RUNNABLE || state == Thread.State.TERMINATED) {
            waitingSince.remove(thread);
            return false;
        }
        if (state == Thread.State.TIMED_WAITING) {
            return true;
        }
        waitingSince.putIfAbsent(thread, now);
        return now - waitingSince.get(thread) > WAKING;
    }

    /** Returns the threads without those of the JVM's services. */
    private static List<Thread> list() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        Thread[] all = new Thread[2 * root.activeCount()];
        List<Thread> threads = new ArrayList<>();
        for (Thread thread : Arrays.copyOf(all, root.enumerate(all))) {
            ThreadGroup group = thread.getThreadGroup();
            if (group != null && group != root && !group.getName().equals("InnocuousThreadGroup")) {
                threads.add(thread);
            }
        }
        return threads;
    }
}
