package javacluster.windows;

import java.util.Collections;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Finds the moment from which nothing can happen without a person: every thread waits, and none for a time or for input. */
final class IdleDetector {
    private static final long BUSY_POLL_MS = 40;
    private static final long QUIET_POLL_MS = 10;
    /** One sample is too few, since a thread that was just woken still appears to wait. */
    private static final int QUIET_SAMPLES = 6;
    private static final int POLLS_PER_PICTURE = 7;

    private static final String SWING_TIMERS = "javax.swing.TimerQueue.run";
    private static final String VIRTUAL_THREAD = "jdk.internal.vm.Continuation.run";
    private static final String SCHEDULED_TASKS = "java.util.concurrent.ScheduledThreadPoolExecutor$DelayedWorkQueue";
    /** The methods in which the JDK's threads do nothing for the program, whatever their state is. */
    private static final Set<String> RESTING_METHODS = Set.of(
            "java.lang.VirtualThread.takeVirtualThreadListToUnblock",
            "java.util.concurrent.ForkJoinPool.awaitWork",
            "java.util.concurrent.ThreadPoolExecutor.getTask",
            "jdk.internal.ref.CleanerImpl.run",
            "sun.awt.AWTAutoShutdown.run",
            "sun.awt.image.GifFrame.dispose",
            "sun.awt.image.ImageFetcher.nextImage");

    private final WindowManager manager;
    private final Set<Thread> ignored = new HashSet<>(Threads.listAll());

    /** Creates a detector for the calling thread and all that start later. */
    IdleDetector(WindowManager manager) {
        this.manager = manager;
        ignored.remove(Thread.currentThread());
    }

    /**
     * Waits until the program is idle and has a window. Without one, the JVM exits as usual.
     *
     * @param samplePictures is called a few times a second while the program is busy
     * @return false if the wait was cancelled first
     */
    boolean awaitIdle(BooleanSupplier isCancelled, Runnable samplePictures) {
        ignored.add(Thread.currentThread());
        int quietSamples = 0;
        long busyPolls = 0;
        while (quietSamples < QUIET_SAMPLES) {
            Threads.pause(quietSamples == 0 ? BUSY_POLL_MS : QUIET_POLL_MS);
            if (isCancelled.getAsBoolean()) {
                return false;
            }
            quietSamples = manager.hasWindows() && isQuiet() ? quietSamples + 1 : 0;
            if (quietSamples == 0 && ++busyPolls % POLLS_PER_PICTURE == 0) {
                samplePictures.run();
            }
        }
        return true;
    }

    private boolean isQuiet() {
        for (Thread thread : Threads.listAll()) {
            if (!ignored.contains(thread) && !isResting(thread)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isResting(Thread thread) {
        boolean waits = thread.getState() == Thread.State.WAITING;
        Set<String> methods = Threads.listMethods(thread);
        if (methods.isEmpty()) {
            return thread.getName().equals("DestroyJavaVM");
        }
        if (methods.contains(Threads.AWAIT_EVENT)) {
            return waits && !ScreenToolkit.hasPendingEvents();
        }
        if (methods.contains(SWING_TIMERS)) {
            return thread.getState() != Thread.State.RUNNABLE && !SwingTimers.isAnyPending();
        }
        if (methods.contains(VIRTUAL_THREAD)) {
            return false;
        }
        if (methods.contains(SCHEDULED_TASKS + ".take") || methods.contains(SCHEDULED_TASKS + ".poll")) {
            return waits;
        }
        return waits || !Collections.disjoint(methods, RESTING_METHODS);
    }
}
