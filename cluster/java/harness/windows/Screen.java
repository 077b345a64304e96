package javacluster.windows;

import java.io.InputStream;
import java.io.OutputStream;

/** Gives a program a screen without an X server: its windows leave as pictures, and events arrive as commands. */
public final class Screen {
    private Screen() { }

    /**
     * Replaces AWT's toolkit. The caller is the thread that will run the program, of which no class has been initialized.
     *
     * @param live whether a person uses the windows; if not, or if none was ever shown, the JVM exits once the program is idle
     */
    public static void install(InputStream commands, OutputStream messages, boolean live) {
        Internals.openPackages();
        ChangeSignal changes = new ChangeSignal();
        WindowManager manager = new WindowManager(changes);
        Pointer pointer = new Pointer(manager);
        Installer.install(manager, pointer);
        TextFocus.watch(changes);

        FrameSender sender = new FrameSender(manager, pointer, new MessageWriter(messages));
        FramePacer pacer = new FramePacer(manager, sender, changes);
        startDaemon("commands", new CommandReader(commands, pacer, sender, new InputQueue(manager, pointer)));
        if (live) {
            startDaemon("frames", pacer);
        } else {
            Runtime.getRuntime().addShutdownHook(new Thread(sender::sendLastFrame, "Screen-exit"));
        }
        IdleDetector idleDetector = new IdleDetector(manager);
        startDaemon("idle", () -> {
            // A packed window keeps the JVM alive, but no person can wake a program that has never shown one.
            if (idleDetector.awaitIdle(() -> live && manager.hasShownWindow(), sender::sample)) {
                sender.reportIdle();
                System.exit(0);
            }
        });
    }

    /** Starts a thread outside the program's group, where the program neither counts nor interrupts it. */
    private static void startDaemon(String name, Runnable task) {
        Thread thread = new Thread(Threads.findRootGroup(), task, "Screen-" + name);
        thread.setDaemon(true);
        thread.start();
    }
}
