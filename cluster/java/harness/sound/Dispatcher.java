package javacluster.sound;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** The thread that calls the listeners of lines, and ends clips. Like the JDK's, it keeps no program alive. */
final class Dispatcher {
    private static final ScheduledThreadPoolExecutor EXECUTOR = new ScheduledThreadPoolExecutor(1, Dispatcher::createThread);

    static {
        EXECUTOR.setRemoveOnCancelPolicy(true);
    }

    private Dispatcher() { }

    /** Runs a task later. Its exception is dropped, as the JDK drops that of a listener. */
    static Future<?> schedule(Runnable task, long delayNanos) {
        return EXECUTOR.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }

    private static Thread createThread(Runnable task) {
        Thread thread = new Thread(task, "Java Sound Event Dispatcher");
        thread.setDaemon(true);
        return thread;
    }
}
