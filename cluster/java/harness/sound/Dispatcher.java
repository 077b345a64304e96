package javacluster.sound;

import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.FutureTask;

/** The thread that calls the listeners of devices, and ends clips. Like the JDK's, it keeps no program alive. */
final class Dispatcher {
    private static final Queue<Task> TASKS = new PriorityQueue<>(
            Comparator.comparingLong(Task::deadline).thenComparingLong(Task::number));
    private static long scheduled;

    static {
        Thread thread = new Thread(Dispatcher::serve, "Java Sound Event Dispatcher");
        thread.setDaemon(true);
        thread.start();
    }

    private Dispatcher() { }

    record Task(Runnable action, long deadline, long number) { }

    /** Runs an action later. Its exception is dropped, as the JDK drops that of a listener. */
    static Task schedule(Runnable action, long delayNanos) {
        synchronized (Clock.LOCK) {
            Task task = new Task(new FutureTask<Void>(action, null), Clock.after(delayNanos), scheduled++);
            TASKS.add(task);
            Clock.signal();
            return task;
        }
    }

    static void cancel(Task task) {
        synchronized (Clock.LOCK) {
            TASKS.removeIf(pending -> pending == task);
            Clock.signal();
        }
    }

    private static void serve() {
        while (true) {
            try {
                takeDue().action().run();
            } catch (InterruptedException ignored) {
                // A listener has interrupted its own thread.
            }
        }
    }

    private static Task takeDue() throws InterruptedException {
        synchronized (Clock.LOCK) {
            while (true) {
                Task next = TASKS.peek();
                if (next == null) {
                    Clock.awaitSignal();
                } else if (next.deadline() > Clock.now()) {
                    Clock.await(next.deadline());
                } else {
                    return TASKS.remove();
                }
            }
        }
    }
}
