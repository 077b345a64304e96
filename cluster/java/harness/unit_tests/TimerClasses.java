package javacluster.tests;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;

/**
 * Initialises the JDK's classes that the timer of Jupiter's {@code @Timeout} needs, by running such a timer.
 *
 * <p>A program can overflow its stack inside a class's initialiser, which makes the class unusable. Jupiter's timer
 * thread would then die, and a test passes unless that thread interrupts it.
 */
final class TimerClasses implements ThreadFactory, Runnable {
    private Thread thread;

    private TimerClasses() {}

    static void initialise() throws ExecutionException, InterruptedException {
        TimerClasses sample = new TimerClasses();
        ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, sample);
        timer.prestartCoreThread();
        sample.awaitState(Thread.State.WAITING);
        timer.schedule(sample, 1, TimeUnit.DAYS);
        sample.awaitState(Thread.State.TIMED_WAITING);
        timer.submit(sample).get();
        timer.shutdownNow();
        sample.thread.join();
    }

    private void awaitState(Thread.State state) throws InterruptedException {
        while (thread.isAlive() && thread.getState() != state) {
            Thread.sleep(1);
        }
    }

    @Override
    public Thread newThread(Runnable worker) {
        thread = new Thread(worker, "timer-classes");
        return thread;
    }

    @Override
    public void run() {}
}
