package javacluster.windows;

import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** Finds the JVM's threads, and what they do. */
final class Threads {
    /** The method in which the event thread waits. */
    static final String AWAIT_EVENT = "java.awt.EventQueue.getNextEvent";

    private Threads() { }

    static ThreadGroup findRootGroup() {
        ThreadGroup group = Thread.currentThread().getThreadGroup();
        while (group.getParent() != null) {
            group = group.getParent();
        }
        return group;
    }

    static List<Thread> listAll() {
        ThreadGroup root = findRootGroup();
        // The spare room is for threads that start meanwhile.
        Thread[] threads = new Thread[2 * root.activeCount()];
        return Arrays.asList(threads).subList(0, root.enumerate(threads));
    }

    static boolean isAnyBlocked() {
        for (Thread thread : listAll()) {
            if (thread.getState() == Thread.State.BLOCKED) {
                return true;
            }
        }
        return false;
    }

    /** Returns the qualified names of the methods on a thread's stack. */
    static Set<String> listMethods(Thread thread) {
        Set<String> methods = new HashSet<>();
        for (StackTraceElement frame : thread.getStackTrace()) {
            methods.add(frame.getClassName() + "." + frame.getMethodName());
        }
        return methods;
    }

    /** Sleeps. An interrupt, which only the program can have sent, just ends the sleep. */
    static void pause(long durationMs) {
        Thread.interrupted();
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(durationMs));
    }
}
