package javacluster.internal;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TimeZone;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import jdk.internal.vm.annotation.Hidden;

/**
 * Runs unit tests, and reports each step as it happens.
 *
 * <p>JUnit is a library of the host, which this class knows nothing of. The driver does ({@code harness/unit_tests}): the
 * node compiles it, and sends it before the program. The launcher calls the constructor, perhaps {@link #warmUp}, and
 * then {@link #run}.
 *
 * <p>The program under test runs in this JVM, and must not choose its own results. Hence these rules:
 * <ul>
 * <li>It can neither name nor replace the driver's classes ({@link DriverLoader}).
 * <li>The node believes an event only with the run's nonce, a random number to which no object leads
 *     ({@link EventSender}). What tests print needs none ({@link TestOutput}).
 * <li>Its classes are loaded before it runs, so it can't rewrite their files. With protected tests, the directory
 *     in which it writes is not on the class path either.
 * </ul>
 */
final class UnitTests {
    /** The folder below the class directory to which the driver copies the program's data files. */
    static final String SUBMITTED = ".submitted";

    private static final String DRIVER = "javacluster.tests.Driver";
    private static final int BUFFER = 8192;

    // The first character of each of the driver's arguments is its kind; Driver.java lists them all.
    private static final String TEST_CLASS = "+";
    private static final String PROTECTED = "!";
    private static final String FIXED_DATA = "=";
    private static final String SECRET_DATA = "#";
    private static final String SECRET_CODE = "$";

    // The kinds of the records with what tests print, as in protocol.py.
    private static final int TEST_STDOUT = 'O';
    private static final int TEST_STDERR = 'P';

    /** Takes the arguments, and the receiver of its events. */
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
        List<String> libraries = Fields.texts(in);
        this.classPath = Libraries.classPath(libraries).concat(java.io.File.pathSeparator).concat(classPath);
        ClassLoader system = ClassLoader.getSystemClassLoader();
        if (!this.classPath.equals(System.setProperty("java.class.path", this.classPath))) {
            Host.setClassPath(system, this.classPath);
        }
        Map<String, byte[]> classes = new HashMap<>();
        for (int count = in.readInt(); count > 0; count--) {
            classes.put(Fields.text(in).replace('/', '.'), Fields.bytes(in));
        }
        LineReader.install();
        Class<?> type = new DriverLoader(system, classes).loadClass(DRIVER);
        Object instance =
                type.getConstructor(Supplier.class, IntFunction.class).newInstance(new DefaultZone(), new Loops.ForDriver());
        driver = (BiConsumer<String[], Consumer<byte[]>>) instance;
    }

    /** Whether the driver's arguments ask for protected tests. */
    static boolean isProtected(String[] arguments) {
        return arguments.length > 0 && arguments[0].startsWith(PROTECTED);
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
        java.io.File folder = new java.io.File(directory, SUBMITTED);
        folder.mkdir();
        return folder.getPath();
    }

    /** Runs tests of our own once: JUnit's first use takes ten times as long as the next. */
    void warmUp() {
        try {
            driver.accept(new String[] {TEST_CLASS + "javacluster.tests.Sample"}, event -> {});
        } catch (Throwable failure) {
            // then the first tests report how it fails
        }
    }

    /**
     * Runs the tests that the arguments name, on this thread.
     *
     * @param classes names of all classes of the program: they are loaded before one of them can write another
     * @param nonceHigh the first half of the nonce: numbers stay in the frames, where an array would be an object
     */
    @Hidden
    void run(String[] arguments, Iterable<String> classes, long nonceHigh, long nonceLow) throws Throwable {
        for (String argument : arguments) {
            // The driver guards files through FileHook and OpenHook, which are in this package.
            boolean needsHook =
                    argument.startsWith(FIXED_DATA) || argument.startsWith(SECRET_DATA) || argument.startsWith(SECRET_CODE);
            if (needsHook && UnitTests.class.getModule().isNamed()) {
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
        EventSender sender = new EventSender(nonceHigh, nonceLow);
        Thread thread = new Thread(null, sender, "results", 0, false);
        thread.setDaemon(true);
        thread.start();
        sender.accept(null);  // it has taken the nonce once this returns
        System.setOut(openStream(TEST_STDOUT));
        System.setErr(openStream(TEST_STDERR));
        Loops.begin(isProtected(arguments) ? Loops.Setting.PROTECTED_TESTS : Loops.Setting.UNIT_TESTS);
        driver.accept(arguments, sender);
    }

    private static PrintStream openStream(int kind) {
        return new PrintStream(new BufferedOutputStream(new TestOutput(kind), BUFFER), true, StandardCharsets.UTF_8);
    }

    /** Lets the driver read the default time zone without loading one, if this class is part of {@code java.base}. */
    private static final class DefaultZone implements Supplier<TimeZone> {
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

    /**
     * Defines the driver's classes, even if the program has some of the same names. The program's loader is its parent,
     * so the driver sees the program, and the program does not see the driver.
     */
    private static final class DriverLoader extends ClassLoader {
        private final Map<String, byte[]> classes;

        DriverLoader(ClassLoader parent, Map<String, byte[]> classes) {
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
    private static final class TestOutput extends OutputStream {
        private final int kind;

        TestOutput(int kind) {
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
     * Sends the driver's events from a thread of its own, as only the frames of that thread have the nonce. JUnit calls
     * the driver, and the program can reach JUnit's objects, so no field may keep it. This is no thread itself: any
     * program can list the threads, and would report results of its own.
     */
    private static final class EventSender implements Consumer<byte[]>, Runnable {
        private long nonceHigh;
        private long nonceLow;
        /** The event that is being sent; null for none. */
        private byte[] pending;
        /** True while the thread sends, and until it has erased the nonce's fields. Callers wait for false. */
        private boolean isBusy = true;

        EventSender(long nonceHigh, long nonceLow) {
            this.nonceHigh = nonceHigh;
            this.nonceLow = nonceLow;
        }

        @Override
        public void run() {
            byte[] head = Launcher.headOf(nonceHigh, nonceLow);
            nonceHigh = nonceLow = 0;
            while (true) {
                byte[] next;
                synchronized (this) {
                    pending = null;
                    isBusy = false;
                    notifyAll();
                    while (!isBusy) {
                        awaitChange();
                    }
                    next = pending;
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
                while (isBusy) {
                    interrupted |= awaitChange();
                }
                pending = event;
                isBusy = true;
                notifyAll();
                while (isBusy) {
                    interrupted |= awaitChange();
                }
            }
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }

        /** Returns whether the thread was interrupted, which ends no waiting here. */
        private boolean awaitChange() {
            try {
                wait();
                return false;
            } catch (InterruptedException early) {
                return true;
            }
        }
    }
}
