package javacluster.windows;

import java.awt.EventQueue;
import java.awt.Toolkit;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import sun.awt.AWTAccessor;

/** Runs a task between two events, when no painting is half done. If the event thread is stuck, the caller runs it. */
final class EventGap {
    private static final long POLL_MS = 20;

    private final AtomicReference<Runnable> offered = new AtomicReference<>();
    private final AtomicBoolean posted = new AtomicBoolean();
    private final Semaphore finished = new Semaphore(0);

    /** Runs the task once, and returns whether the event thread did. Only one thread at a time may call this. */
    boolean run(Runnable task, long patienceMs) {
        offered.set(task);
        if (!posted.getAndSet(true)) {
            EventQueue.invokeLater(this::runOffered);
        }
        for (long waitedMs = POLL_MS; !awaitFinished(); waitedMs += POLL_MS) {
            if ((waitedMs >= patienceMs || isEventThreadPaused()) && offered.compareAndSet(task, null)) {
                task.run();
                return false;
            }
        }
        return true;
    }

    private void runOffered() {
        posted.set(false);
        Runnable task = offered.getAndSet(null);
        if (task != null) {
            try {
                task.run();
            } finally {
                finished.release();
            }
        }
    }

    private boolean awaitFinished() {
        try {
            return finished.tryAcquire(POLL_MS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException fromProgram) {
            return false;
        }
    }

    /** Returns whether a listener sleeps or waits, as in an animation that draws and sleeps in turn. */
    private static boolean isEventThreadPaused() {
        EventQueue queue = Toolkit.getDefaultToolkit().getSystemEventQueue();
        Thread thread = AWTAccessor.getEventQueueAccessor().getDispatchThread(queue);
        if (thread == null) {
            return false;
        }
        return switch (thread.getState()) {
            case TIMED_WAITING -> true;
            case WAITING -> !Threads.listMethods(thread).contains(Threads.AWAIT_EVENT);
            default -> false;
        };
    }
}
