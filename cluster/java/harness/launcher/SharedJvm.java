package javacluster.internal;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.File;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.RandomAccessFile;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import jdk.internal.vm.annotation.Hidden;

/**
 * Runs the tests of one program in turn, each with a new class loader, thread and standard streams.
 *
 * <p>The worker has added {@link Guards}, so that the program reaches no other state of the JVM. Only a test that
 * ends normally, or in a loop that is proved to be endless, is reported. Anything else halts the JVM, and the worker
 * repeats that test in a JVM of its own.
 */
final class SharedJvm extends ThreadGroup {
    private static final int UNDECIDED = 1;

    /** The exit code after a test has done what no test may do in a shared JVM. */
    private static final int REFUSED = 2;

    /** The allocation of a test during which garbage was collected. */
    private static final long UNKNOWN = -1;

    /** Garbage is collected between two tests if it fills more of the heap than one part in so many. */
    private static final int GARBAGE_DIVISOR = 4;

    /** The JDK calls {@code childValue} whenever a test's thread, or its child, constructs a thread. */
    private static final InheritableThreadLocal<Test> CURRENT = new InheritableThreadLocal<>() {
        @Override
        protected Test childValue(Test test) {
            test.countThread();
            return test;
        }
    };

    /** Set before a halt, which fails if it overflows the program's stack. */
    private static volatile boolean isUndecided;

    private final Map<String, byte[]> classes = new HashMap<>();
    private final int bufferSize = Host.bufferSize((BufferedOutputStream) Host.target(System.out));
    private final byte[] chunk = new byte[8192];
    private final File inputFile;
    private final File outputFile;
    private final RandomAccessFile output;
    private final byte[] head;
    private final boolean returnsValue;
    private final boolean assertions;
    private final int outputMax;
    private final long stackBytes;
    private final String mainClass;

    /** Whether the program has guards or redirects. Exporting them links a lambda, which costs 10 ms. */
    private boolean usesLauncher;

    /** Whether the program may call {@code IO.readln}. In a class file, a name follows its length. */
    private boolean readsLines;

    /** Reads the program: the counterpart of {@code protocol.py: encode_shared_program}. */
    private SharedJvm(DataInputStream in, String directory) throws Throwable {
        super("main");
        head = Launcher.headOf(in.readLong(), in.readLong());
        returnsValue = in.readByte() == 'r';
        assertions = in.readBoolean();
        outputMax = in.readInt();
        stackBytes = in.readInt();
        mainClass = Fields.text(in);
        List<String> properties = Fields.texts(in);
        if (!properties.isEmpty()) {
            SystemProperties.apply(properties);
        }
        for (int count = in.readInt(); count > 0; count--) {
            String name = Fields.text(in).replace('/', '.');
            byte[] file = Redirects.apply(Fields.bytes(in));
            classes.put(name, file);
            String constants = new String(file, StandardCharsets.ISO_8859_1);
            usesLauncher |= constants.contains("javacluster/internal/");
            readsLines |= constants.contains("\0\014java/lang/IO") && constants.contains("readln");
        }
        inputFile = new File(directory, ".stdin");
        outputFile = new File(directory, ".stdout");
        output = new RandomAccessFile(outputFile, "rw");
    }

    /** Reads a program, and then runs tests until the worker kills the JVM. */
    static void serve(InputStream control, String directory) {
        try {
            DataInputStream in = new DataInputStream(new BufferedInputStream(control));
            SharedJvm jvm = new SharedJvm(in, directory);
            if (!IdentityHashes.isDetectable()) {
                refuse();
            }
            Runtime runtime = Runtime.getRuntime();
            while (true) {
                String[] arguments = Fields.texts(in).toArray(new String[0]);
                jvm.storeInput(in);
                if (jvm.readsLines && !LineReader.discard()) {
                    refuse();
                }
                if (runtime.totalMemory() - runtime.freeMemory() > runtime.maxMemory() / GARBAGE_DIVISOR) {
                    System.gc();
                }
                Launcher.tell(jvm.head, jvm.runTest(arguments));
            }
        } catch (Throwable failure) {
            giveUp();
        }
    }

    /** Leaves the current test to a JVM of its own. */
    static void giveUp() {
        isUndecided = true;
        Runtime.getRuntime().halt(UNDECIDED);
    }

    /** Gives up for a reason that the program's other tests probably have too. */
    static void refuse() {
        isUndecided = true;
        Runtime.getRuntime().halt(REFUSED);
    }

    /** One reading differs in each JVM, as a random number does. Two measure a duration, which is shorter here. */
    static void countClockReading() {
        if (CURRENT.get().clockReadings.incrementAndGet() > 1) {
            refuse();
        }
    }

    static boolean isExit(Throwable failure) {
        return failure instanceof Exit;
    }

    /** Ends the current test as {@code System.exit(0)} would: later output does not count. */
    static void exit() {
        CURRENT.get().end();
        throw new Exit();
    }

    /** Ends the current test in an endless loop, as the end of its JVM would: later output does not count. */
    static void endWithProof(String proof) {
        CURRENT.get().noteProof(proof);
        exit();
    }

    @Override
    public void uncaughtException(Thread thread, Throwable failure) {
        if (!isExit(failure)) {
            giveUp();
        }
    }

    private void storeInput(DataInputStream in) throws IOException {
        try (FileOutputStream out = new FileOutputStream(inputFile)) {
            for (int left = in.readInt(); left > 0; left -= chunk.length) {
                int count = Math.min(left, chunk.length);
                in.readFully(chunk, 0, count);
                out.write(chunk, 0, count);
            }
        }
    }

    private byte[] runTest(String[] arguments) throws IOException, InterruptedException {
        String command = arguments.length == 0 ? mainClass : mainClass.concat(" ").concat(String.join(" ", arguments));
        System.setProperty("sun.java.command", command);
        WeakReference<Object> untilCollection = new WeakReference<>(new Object());
        long freeBefore = Runtime.getRuntime().freeMemory();
        Test test = new Test(arguments);
        try (FileInputStream in = new FileInputStream(inputFile); FileOutputStream out = new FileOutputStream(outputFile)) {
            Redirects.in = in.getFD();
            Redirects.out = out.getFD();
            Streams.setInput(new BufferedInputStream(in));
            System.setOut(printStream(out));
            System.setErr(printStream(test.errors));
            IdentityHashes.watch();
            test.start();
            test.join();
            Thread[] others = new Thread[2];
            for (int count = enumerate(others); count > 0; count--) {
                others[count - 1].join();
            }
        }
        if (IdentityHashes.stop()) {
            refuse();
        }
        if (isUndecided) {
            giveUp();
        }
        test.end();
        long allocated = freeBefore - Runtime.getRuntime().freeMemory();
        return test.result(untilCollection.refersTo(null) ? UNKNOWN : allocated);
    }

    /** The size of the buffer decides which single bytes are lost if a program does not flush. */
    private PrintStream printStream(OutputStream target) {
        return new PrintStream(new BufferedOutputStream(target, bufferSize), true, StandardCharsets.UTF_8);
    }

    /** The main thread of one test. */
    private final class Test extends Thread {
        private final Errors errors = new Errors();
        private final AtomicInteger clockReadings = new AtomicInteger();
        private final String[] arguments;
        private int threads;
        private boolean ended;
        private boolean returned;
        private String value;
        private String proof = "";
        private int outputSize;

        Test(String[] arguments) {
            super(SharedJvm.this, null, "main", stackBytes, false);
            this.arguments = arguments;
        }

        @Override
        @Hidden
        public void run() {
            CURRENT.set(this);
            Loops.begin(Loops.Setting.SHARED_JVM);
            try {
                Loader loader = new Loader(classes);
                loader.setDefaultAssertionStatus(assertions);
                if (usesLauncher) {
                    Guards.class.getModule().addExports(Guards.class.getPackageName(), loader.getUnnamedModule());
                }
                Class<?> type = Class.forName(mainClass, false, loader);
                Function<Object, Object> entry = returnsValue ? Link.toRun(type) : Link.toMain(type);
                if (Link.elsewhere()) {
                    Class.forName(mainClass, true, loader);
                }
                noteReturn(entry.apply(arguments));
            } catch (ReflectiveOperationException failure) {
                giveUp();
            }
        }

        private void noteReturn(Object result) {
            synchronized (errors) {
                returned = !ended;
                value = returned && result instanceof String text ? text : null;
            }
        }

        /** A handler of the error that ends the test may loop too. */
        private void noteProof(String text) {
            synchronized (errors) {
                proof = ended ? proof : text;
            }
        }

        /** One thread is the idiom for a large stack. With more, the result may depend on their timing. */
        void countThread() {
            if (++threads > 1) {
                giveUp();
            }
        }

        void end() {
            synchronized (errors) {
                if (!ended) {
                    ended = true;
                    outputSize = measureOutput();
                }
            }
        }

        private int measureOutput() {
            try {
                long size = output.length();
                if (size <= outputMax) {
                    return (int) size;
                }
            } catch (IOException failure) {
                // undecided, like too much output
            }
            giveUp();
            return 0;
        }

        /** The counterpart of {@code shared_jvm.py: _decode} and {@code protocol.py: decode_shared_result}. */
        byte[] result(long allocated) throws IOException {
            byte[] text = value == null ? new byte[0] : value.getBytes(StandardCharsets.UTF_8);
            if (text.length > outputMax) {
                giveUp();
            }
            byte[] written = new byte[outputSize];
            output.seek(0);
            output.readFully(written);
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            DataOutputStream out = new DataOutputStream(bytes);
            out.writeBoolean(returned);
            out.writeBoolean(value != null);
            writeParts(out, text, written, errors.data.toByteArray(), errors.marks.toByteArray());
            byte[] run = bytes.toByteArray();
            bytes.reset();
            out.writeLong(allocated);
            writeParts(out, proof.getBytes(StandardCharsets.UTF_8), run);
            return bytes.toByteArray();
        }

        private void writeParts(DataOutputStream out, byte[]... parts) throws IOException {
            for (byte[] part : parts) {
                out.writeInt(part.length);
                out.write(part);
            }
        }

        /** Standard error, with the sizes of both streams wherever it follows standard output. */
        private final class Errors extends OutputStream {
            private final ByteArrayOutputStream data = new ByteArrayOutputStream();
            private final ByteArrayOutputStream marks = new ByteArrayOutputStream();
            private int marked;

            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public synchronized void write(byte[] bytes, int from, int count) throws IOException {
                if (ended) {
                    return;
                }
                if (count > outputMax - data.size()) {
                    giveUp();
                }
                int size = measureOutput();
                if (size > marked) {
                    marked = size;
                    DataOutputStream out = new DataOutputStream(marks);
                    out.writeInt(data.size());
                    out.writeInt(size);
                }
                data.write(bytes, from, count);
            }
        }
    }

    /** Defines the program's classes. It has no name, so that stack traces show none. */
    private static final class Loader extends ClassLoader {
        private final Map<String, byte[]> classes;

        Loader(Map<String, byte[]> classes) {
            super(null);
            this.classes = classes;
        }

        @Override
        protected Class<?> findClass(String name) throws ClassNotFoundException {
            byte[] bytes = classes.get(name);
            if (bytes == null) {
                giveUp();
            }
            return defineClass(name, bytes, 0, bytes.length);
        }
    }

    /** Unwinds a thread that has called {@code System.exit}. A handler may catch it: the test has ended. */
    private static final class Exit extends Error {
        private static final long serialVersionUID = 1;

        Exit() {
            super(null, null, false, false);
        }
    }
}
