package javacluster.internal;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import jdk.internal.vm.annotation.Hidden;

/**
 * Runs unit tests, and reports each step as it happens.
 *
 * <p>JUnit is a library of the host, which this class knows nothing of. The driver does ({@code harness/unit_tests}): the
 * node compiles it, sends it before the program, and a class loader of its own keeps it. The driver's loader has the
 * program's as its parent, so that the program can't name its classes.
 */
final class UnitTests {
    private static final String DRIVER = "javacluster.tests.Driver";
    private static final String SAMPLE = "+javacluster.tests.Sample";
    private static final int BUFFER = 8192;

    private final BiConsumer<String[], Consumer<byte[]>> driver;

    /** What the class path is from now on: that of the libraries comes first. */
    final String classPath;

    /**
     * Opens the libraries and defines the driver.
     *
     * @param order names of libraries, and names and bytes of classes: see {@code protocol.py: encode_opening}
     * @param classPath that of the program
     */
    @SuppressWarnings("unchecked")
    UnitTests(byte[] order, String classPath) throws Throwable {
        DataInputStream in = new DataInputStream(new ByteArrayInputStream(order));
        List<String> libraries = new ArrayList<>();
        for (int count = in.readInt(); count > 0; count--) {
            libraries.add(new String(bytes(in), StandardCharsets.UTF_8));
        }
        this.classPath = Libraries.classPath(libraries).concat(java.io.File.pathSeparator).concat(classPath);
        ClassLoader system = ClassLoader.getSystemClassLoader();
        if (!this.classPath.equals(System.setProperty("java.class.path", this.classPath))) {
            Host.setClassPath(system, this.classPath);
        }
        Map<String, byte[]> classes = new HashMap<>();
        for (int count = in.readInt(); count > 0; count--) {
            String name = new String(bytes(in), StandardCharsets.UTF_8).replace('/', '.');
            classes.put(name, bytes(in));
        }
        LineReader.install();
        Class<?> type = new Own(system, classes).loadClass(DRIVER);
        driver = (BiConsumer<String[], Consumer<byte[]>>) type.getConstructor(Supplier.class).newInstance(new Zone());
    }

    private static byte[] bytes(DataInputStream in) throws IOException {
        byte[] bytes = new byte[in.readInt()];
        in.readFully(bytes);
        return bytes;
    }

    /** Whether the driver's arguments ask for protected tests. */
    static boolean isProtected(String[] arguments) {
        return arguments.length > 0 && arguments[0].startsWith("!");
    }

    /** Returns the class path without its last element, where a program could write a class or a service file. */
    static String removeWorkingDirectory(String classPath, String directory) {
        if (classPath.endsWith(directory)) {
            throw new IllegalStateException("protected tests need a worker with a sandbox");
        }
        return classPath.substring(0, classPath.lastIndexOf(java.io.File.pathSeparatorChar));
    }

    /** Returns the folder to which the driver copies the program's data files; a missing one would count as a jar. */
    static String createSubmitted(String directory) {
        java.io.File folder = new java.io.File(directory, ".submitted");
        folder.mkdir();
        return folder.getPath();
    }

    /** Runs tests of our own once: JUnit's first use takes ten times as long as the next. */
    void warmUp() {
        try {
            driver.accept(new String[] {SAMPLE}, told -> {});
        } catch (Throwable failure) {
            // then the first tests report how it fails
        }
    }

    /**
     * Runs the tests that the arguments name, on this thread.
     *
     * @param classes names of all classes of the program: they are loaded before one of them can write another
     */
    @Hidden
    void run(String[] arguments, Iterable<String> classes, long high, long low) throws Throwable {
        for (String argument : arguments) {
            boolean needsOpenHook = argument.startsWith("#") || argument.startsWith("$");
            if (needsOpenHook && UnitTests.class.getModule().isNamed()) {
                Host.exportTo(UnitTests.class.getPackageName(), driver.getClass().getModule());
                break;
            }
        }
        ClassLoader loader = ClassLoader.getSystemClassLoader();
        for (String name : classes) {
            try {
                loader.loadClass(name.replace('/', '.'));
            } catch (ClassNotFoundException | LinkageError incomplete) {
                // whatever needs it fails, as with plain java
            }
        }
        Teller teller = new Teller(high, low);
        Thread thread = new Thread(null, teller, "results", 0, false);
        thread.setDaemon(true);
        thread.start();
        teller.accept(null);  // it has taken the nonce once this returns
        System.setOut(openStream('O'));
        System.setErr(openStream('P'));
        driver.accept(arguments, teller);
    }

    private static PrintStream openStream(int kind) {
        return new PrintStream(new BufferedOutputStream(new Printed(kind), BUFFER), true, StandardCharsets.UTF_8);
    }

    /** Reads the default time zone without loading one, if this class is part of {@code java.base}. */
    private static final class Zone implements Supplier<TimeZone> {
        @Override
        public TimeZone get() {
            try {
                Field field = TimeZone.class.getDeclaredField("defaultTimeZone");
                return field.trySetAccessible() ? (TimeZone) field.get(null) : TimeZone.getDefault();
            } catch (ReflectiveOperationException | SecurityException inaccessible) {
                return TimeZone.getDefault();
            }
        }
    }

    /** The driver's classes come from here even if the program has some of the same names. */
    private static final class Own extends ClassLoader {
        private final Map<String, byte[]> classes;

        Own(ClassLoader parent, Map<String, byte[]> classes) {
            super(parent);
            this.classes = classes;
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            synchronized (getClassLoadingLock(name)) {
                byte[] bytes = classes.remove(name);
                if (bytes != null) {
                    return defineClass(name, bytes, 0, bytes.length);
                }
                Class<?> known = findLoadedClass(name);
                return known != null ? known : super.loadClass(name, resolve);
            }
        }
    }

    /** Standard output or error of the tests: it goes the way of the results, so that each test has its own. */
    private static final class Printed extends OutputStream {
        private final int kind;

        Printed(int kind) {
            this.kind = kind;
        }

        @Override
        public void write(int one) {
            write(new byte[] {(byte) one}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int from, int count) {
            Objects.checkFromIndexSize(from, count, bytes.length);
            Launcher.tellOutput(kind, bytes, from, count);
        }
    }

    /**
     * Sends what the driver reports. Only the frames of its thread have the nonce: the driver is called by JUnit, and
     * JUnit's objects lead to what it calls. It is no thread itself: any program can list the threads, and would report
     * results of its own.
     */
    private static final class Teller implements Consumer<byte[]>, Runnable {
        private long high;
        private long low;
        private byte[] told;
        private boolean waits = true;

        Teller(long high, long low) {
            this.high = high;
            this.low = low;
        }

        @Override
        public void run() {
            byte[] head = Launcher.headOf(high, low);
            high = low = 0;
            while (true) {
                byte[] next;
                synchronized (this) {
                    told = null;
                    waits = false;
                    notifyAll();
                    while (!waits) {
                        sleep();
                    }
                    next = told;
                }
                if (next != null) {
                    Launcher.tell(head, next);
                }
            }
        }

        /** Returns once it is sent: a test may end the virtual machine right after another's result. */
        @Override
        public void accept(byte[] event) {
            boolean interrupted = Thread.interrupted();
            synchronized (this) {
                while (waits) {
                    interrupted |= sleep();
                }
                told = event;
                waits = true;
                notifyAll();
                while (waits) {
                    interrupted |= sleep();
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }

        /** Returns whether the thread was interrupted, which ends no waiting here. */
        private boolean sleep() {
            try {
                wait();
                return false;
            } catch (InterruptedException early) {
                return true;
            }
        }
    }
}
