package javacluster.internal;

import java.util.Arrays;
import java.util.List;

/**
 * Decides whether another thread could end a loop, by changing a field or by ending the JVM.
 *
 * <p>Threads are compared by identity, because a thread of the program could override {@code equals}.
 */
final class LoopThreads {
    /** The thread of Jupiter's {@code @Timeout}. It only interrupts the test, which no checked round notices. */
    private static final String WATCHER = "junit-jupiter-timeout-watcher";

    private static final long END_MS = 200;

    private final Thread main = Thread.currentThread();
    private final List<Thread> ofJvm = list();
    private List<Thread> beforeTest = List.of();

    /** Notes the threads that earlier tests have left behind. */
    void beginTest() {
        beforeTest = list();
    }

    /** Lets JUnit's threads of a stopped test end. Protected tests get a new JVM after a failure that leaves a thread. */
    void awaitTimers() {
        try {
            for (Thread thread : list()) {
                if (!contains(beforeTest, thread) && !thread.getName().equals(WATCHER)) {
                    thread.join(END_MS);
                }
            }
        } catch (InterruptedException byTimer) {
            Thread.currentThread().interrupt();
        }
    }

    boolean isMain() {
        return Thread.currentThread() == main;
    }

    /** Whether the current thread may be one in which JUnit runs the current test, while it keeps the time. */
    boolean mayBeTimed() {
        return Thread.currentThread().getClass() == Thread.class && !contains(beforeTest, Thread.currentThread());
    }

    /**
     * Whether no thread but the current one runs code of the program, now or before the current test has timed out.
     *
     * @param trustsWatcher whether JUnit runs, and the program can't have started a thread with the name of its watcher
     */
    boolean isAlone(boolean trustsWatcher) {
        for (Thread thread : list()) {
            boolean isHarmless = thread == Thread.currentThread()
                    || thread != main && contains(ofJvm, thread)
                    || trustsWatcher && thread.getName().equals(WATCHER)
                    || !isMain() && awaitsTimedCode(thread);
            if (!isHarmless) {
                return false;
            }
        }
        return true;
    }

    /** Whether JUnit waits in this thread for the result of another thread. */
    private static boolean awaitsTimedCode(Thread thread) {
        if (thread.getClass() != Thread.class || thread.getState() != Thread.State.TIMED_WAITING) {
            return false;
        }
        String callee = "";
        for (StackTraceElement frame : thread.getStackTrace()) {
            if (frame.getModuleName() == null) {
                return callee.equals("java.util.concurrent.FutureTask") && frame.getClassName().startsWith("org.junit.");
            }
            callee = frame.getClassName();
        }
        return false;
    }

    /** Lists the platform threads. While a virtual thread can still run, the JDK has one of these for it. */
    private static List<Thread> list() {
        ThreadGroup root = Thread.currentThread().getThreadGroup();
        while (root.getParent() != null) {
            root = root.getParent();
        }
        for (int room = 16; ; room *= 4) {
            Thread[] threads = new Thread[room];
            int count = root.enumerate(threads);
            if (count < room) {
                return Arrays.asList(Arrays.copyOf(threads, count));
            }
        }
    }

    private static boolean contains(List<Thread> threads, Thread wanted) {
        for (Thread thread : threads) {
            if (thread == wanted) {
                return true;
            }
        }
        return false;
    }
}
