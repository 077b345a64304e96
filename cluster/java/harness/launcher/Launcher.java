package javacluster.internal;

import java.io.DataInputStream;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import jdk.internal.vm.annotation.Hidden;

/**
 * Waits for one program on descriptor 3, runs it, and reports how it went on descriptor 4.
 *
 * <p>It is one of the JDK's own classes, or else on the boot class path, so that the annotation {@code Hidden}
 * counts: none of its frames is in a stack trace, and what a program prints when it dies is what plain {@code java}
 * prints. Whatever the program throws leaves {@code main} again, for the virtual machine itself to report.
 *
 * <p>Records on descriptor 4: a kind, four bytes of length, and the payload, which begins with a nonce that came
 * with the program. The outcome's nonce is nowhere but in the frames of {@code main}: no object leads to it. A program
 * that walks the stack with the JDK's own internals may find it there, and lie about its own outcome, about nobody
 * else's. The other, which marks an orderly exit, is a field of its hook: a program that digs it up can report an
 * exit, which it could by exiting.
 *
 * <p>Unit tests are run by {@code UnitTests}, if an order before the program opened what they need.
 *
 * <p>A program may leave no memory at all, and its outcome must still be reported: what reports it is made before
 * the program is there, and makes no object any more. Nor is a method of the program's called for it: what those do
 * is for the virtual machine to see, once.
 */
public final class Launcher {
    private static final int CONTROL = 3;
    private static final int CHANNEL = 4;
    private static final int MESSAGE_MAX = 4096;
    private static final int CAUSES_MAX = 16;
    private static final int WARM = 'w';
    private static final int RUN = 't';
    private static final int SHARE = 's';
    private static final int LOOPS = 'l';
    private static final int OPEN = 'o';
    private static final int WARM_TESTS = 'u';
    private static final int WARM_JAR = 'j';
    private static final String NOTHING = "/dev/null";
    private static final String OUT_OF_MEMORY = "java.lang.OutOfMemoryError";
    private static final String OUT_OF_MEMORY_OF = OUT_OF_MEMORY + ": ";
    private static final String[] NEEDED = {
        "javacluster.internal.Launcher$Exit",
        "javacluster.internal.Launcher$Letter",
        "javacluster.internal.Launcher$Task",
        "javacluster.internal.Link",
        "javacluster.internal.Constants",
        "javacluster.internal.Fields",
        "javacluster.internal.HaltReport",
        "javacluster.internal.Host",
        "javacluster.internal.Seeds",
        "javacluster.internal.Streams",
        "javacluster.internal.Streams$Framed",
        "java.io.DataInputStream",
        "java.io.DataOutputStream",
        "java.lang.ApplicationShutdownHooks",
        "sun.security.util.Debug",
    };

    /** Octets of a record's kind and length. */
    private static final int HEAD = 5;

    /** As much as a file's stream writes without asking for memory. */
    private static final int PIECE = 8192;

    /** A record of what unit tests print. Neither buffer is made anew, as there may be no memory left. */
    private static final byte[] OUTPUT = new byte[PIECE];

    private static final byte[] READ = new byte[HEAD + Long.BYTES];

    /** The monitor that {@link #allowHalt} gives the JDK; null unless the tests are protected. */
    private static volatile Object haltLock;

    private static FileOutputStream channel;

    private Launcher() {}

    @Hidden
    public static void main(String[] argv) throws Throwable {
        boolean here = argv.length > 0;  // standard input and output serve when the archive is made
        FileInputStream control = new FileInputStream(here ? FileDescriptor.in : Host.descriptor(CONTROL));
        channel = new FileOutputStream(here ? FileDescriptor.out : Host.descriptor(CHANNEL));
        Libraries.prepare();
        String classPath = Libraries.without(System.getProperty("java.class.path"));
        String directory = first(classPath);
        prepare();
        write(record('R', new byte[0]));
        UnitTests tests = null;
        int order = control.read();
        for (int step = 0; order == WARM || order == OPEN || order == WARM_TESTS || order == WARM_JAR;
                order = control.read()) {
            if (order == OPEN) {  // what follows at once, the program or a warm-up, needs no response to this
                tests = new UnitTests(exactly((int) number(exactly(Integer.BYTES, control), 0), control), classPath);
                classPath = tests.classPath;
                continue;
            }
            if (order == WARM_TESTS) {
                tests.warmUp();
            } else if (order == WARM_JAR) {
                Warmup.openJar(Fields.text(new DataInputStream(control)));
            } else {
                Warmup.perform(step++);
            }
            write(record('W', new byte[0]));
        }
        if (order == LOOPS) {
            Loops.enable();
            order = control.read();
        }
        if (order == SHARE) {
            SharedJvm.serve(control, directory);
        }
        if (order != RUN) {
            return;
        }
        IdentityHashes.disable();
        byte[] nonce = exactly(2 * Long.BYTES, control);
        long high = number(nonce, 0);
        long low = number(nonce, Long.BYTES);
        java.util.Arrays.fill(nonce, (byte) 0);
        Exit exit = new Exit(exactly(2 * Long.BYTES, control));
        List<String> classes = new ArrayList<>(0);
        Task task = Task.read(control, directory, tests == null ? null : classes);
        if (task.screen == null) {
            control.close();
        }
        Runtime.getRuntime().addShutdownHook(exit);
        HaltReport.enable(record('H', new byte[0]));
        System.setProperty("sun.java.command", task.command());
        Letter letter = new Letter();
        Object value;
        try {
            ClassLoader loader = ClassLoader.getSystemClassLoader();
            boolean first = tests == null && !task.libraries.isEmpty();  // those of unit tests are there
            if (first) {
                classPath = Libraries.classPath(task.libraries).concat(File.pathSeparator).concat(classPath);
            }
            boolean sealed = tests != null && UnitTests.isProtected(task.arguments);
            if (sealed) {
                blockHalt();
                classPath = UnitTests.removeWorkingDirectory(classPath, directory);
            }
            for (String jar : task.jars) {
                classPath = classPath.concat(File.pathSeparator).concat(jar);
            }
            if (sealed) {
                classPath = classPath.concat(File.pathSeparator).concat(UnitTests.createSubmitted(directory));
            }
            if (first || sealed || !task.jars.isEmpty()) {
                Host.setClassPath(loader, classPath);
                System.setProperty("java.class.path", classPath);
            }
            if (!task.properties.isEmpty()) {
                SystemProperties.apply(task.properties);
            }
            if (task.seed >= 0) {
                Seeds.apply(task.seed);
            }
            if (task.assertions) {
                loader.setDefaultAssertionStatus(true);
            }
            if (tests != null) {
                tests.run(task.arguments, classes, high, low);
                letter.send('D', high, low, -1, "", "", 0);
                return;
            }
            if (task.screen != null) {
                task.screen.install();
            } else {  // an animation may loop on purpose
                Loops.begin(Loops.Setting.OWN_JVM);
            }
            Class<?> type = Class.forName(task.mainClass, false, loader);
            Function<Object, Object> entry = task.returnsValue ? Link.toRun(type) : Link.toMain(type);
            if (Link.elsewhere()) {
                initialise(type, loader);
            }
            value = entry.apply(task.arguments);
        } catch (Throwable failure) {
            report(failure, high, low, letter);
            throw failure;
        }
        if (value instanceof String text) {
            letter.send('V', high, low, -1, "", text, task.valueMax);
        } else {
            letter.send('D', high, low, -1, "", "", 0);
        }
    }

    /** The first directory of a class path: the classes go there. The program's working directory may follow. */
    private static String first(String classPath) {
        int end = classPath.indexOf(File.pathSeparatorChar);
        return end < 0 ? classPath : classPath.substring(0, end);
    }

    /** What each program needs for the first time, while nobody waits for it: no program is there yet. */
    private static void prepare() throws IOException, ClassNotFoundException {
        for (String name : NEEDED) {
            Class.forName(name, true, null);
        }
        try (FileOutputStream out = new FileOutputStream(NOTHING); FileInputStream in = new FileInputStream(NOTHING)) {
            out.write(exactly(0, in));  // with the thread that every opened file is cleaned up by
        }
        Letter.prepare();
        try {
            ClassLoader.getSystemClassLoader().loadClass("-");  // opens the class path
        } catch (ClassNotFoundException asExpected) {
            // no class can be called like that
        }
    }

    /**
     * A class that inherits its {@code main} is not initialised by calling it. Plain java does that from native code:
     * the frames of Class.forName are ours, not its own.
     */
    @Hidden
    private static void initialise(Class<?> type, ClassLoader loader) throws ReflectiveOperationException {
        try {
            Class.forName(type.getName(), true, loader);
        } catch (Throwable failure) {
            hideForName(failure);
            throw failure;
        }
    }

    private static void hideForName(Throwable failure) {
        try {
            Throwable t = failure;
            for (int depth = 0; t != null && plain(t) && depth < CAUSES_MAX; t = t.getCause(), depth++) {
                t.setStackTrace(withoutForName(t.getStackTrace()));
            }
        } catch (Throwable noMemory) {
            // then there is none to print the frames either
        }
    }

    private static StackTraceElement[] withoutForName(StackTraceElement[] frames) {
        int end = frames.length;
        while (end > 0
                && frames[end - 1].getClassName().equals("java.lang.Class")
                && frames[end - 1].getMethodName().startsWith("forName")) {
            end--;
        }
        return end == frames.length ? frames : java.util.Arrays.copyOf(frames, end);
    }

    /** An error that the virtual machine keeps ready for when memory ends shows hidden frames too. */
    private static void hideOurselves(Throwable failure) {
        int depth = 0;
        Throwable t = failure;
        for (; t != null && depth < CAUSES_MAX && plain(t); t = t.getCause(), depth++) {
            if (!(t instanceof VirtualMachineError)) {
                continue;
            }
            StackTraceElement[] frames = t.getStackTrace();
            int end = frames.length;
            if (end == 0 || !frames[end - 1].getClassName().equals(Launcher.class.getName())) {
                continue;
            }
            while (end > 0
                    && (frames[end - 1].getClassName().equals(Launcher.class.getName())
                            || Link.isGenerated(frames[end - 1].getClassName()))) {
                end--;
            }
            t.setStackTrace(java.util.Arrays.copyOf(frames, end));
        }
    }

    /** Reports how the entry point failed, before anything that may need memory where there is none. */
    private static void report(Throwable failure, long high, long low, Letter letter) {
        int kind = 0;
        Throwable t = failure;
        for (int depth = 0; t != null && depth < CAUSES_MAX; t = plain(t) ? t.getCause() : null, depth++) {
            if (t.getClass() == OutOfMemoryError.class) {
                kind = memory(t);
                break;
            }
        }
        if (t == failure && kind != 0) {
            // Every new object costs two collections of a heap that is still full: seconds, on a slow machine.
            String message = failure.getMessage();
            letter.send('X', high, low, kind, message == null ? OUT_OF_MEMORY : OUT_OF_MEMORY_OF,
                    message == null ? "" : message, 4 * MESSAGE_MAX);
            trimFrames(failure);
            return;
        }
        trimFrames(failure);
        String text;
        try {
            text = plain(failure) ? failure.toString() : failure.getClass().getName();
        } catch (Throwable noMemory) {
            text = kind == 0 ? "" : OUT_OF_MEMORY;
        }
        letter.send('X', high, low, kind, "", text, 4 * MESSAGE_MAX);
    }

    private static void trimFrames(Throwable failure) {
        try {
            hideOurselves(failure);
        } catch (Throwable noMemory) {
            // then there is none to print the frames either
        }
    }

    /** Whether the JDK's methods, or a library's, report its text, cause and frames, as those of most exceptions. */
    @SuppressWarnings("removal")
    private static boolean plain(Throwable failure) {
        try {
            for (Class<?> type = failure.getClass(); type.getClassLoader() != null; type = type.getSuperclass()) {
                if (System.getSecurityManager() != null) {
                    return false;  // the program's own would be asked, and see us
                }
                if (Libraries.has(type)) {
                    continue;
                }
                for (Method method : type.getDeclaredMethods()) {
                    if (TELLING.contains(method.getName()) && method.getParameterCount() < 2) {
                        return false;
                    }
                }
            }
            return true;
        } catch (OutOfMemoryError noMemory) {
            return true;
        } catch (Throwable broken) {
            return false;
        }
    }

    private static final java.util.Set<String> TELLING = java.util.Set.of(
            "toString", "getMessage", "getLocalizedMessage", "getCause", "getStackTrace", "setStackTrace");

    /** Parts of the messages about the heap; the last are the library's, about what no heap could hold. */
    private static final String[] HEAP = {"heap", "GC overhead", "array size", "length", "String size"};

    private static char memory(Throwable error) {
        String message = error.getMessage();
        if (message == null) {
            return 'h';
        }
        if (message.contains("native thread")) {
            return 't';
        }
        if (message.contains("etaspace") || message.contains("class space")) {
            return 'm';
        }
        if (message.contains("irect buffer")) {
            return 'd';
        }
        for (String heap : HEAP) {
            if (message.contains(heap)) {
                return 'h';
            }
        }
        return 'n';
    }

    /**
     * An outcome: the last that the program gets to see of the nonce, and then it is worth nothing. Only the frames of
     * {@code main} have the letter.
     */
    private static final class Letter {
        private final byte[] piece = new byte[PIECE];
        private int filled;

        /**
         * Kind, length, nonce, perhaps one octet more, and a text; nobody else writes meanwhile.
         *
         * @param sort the one octet; negative for none
         * @param head ASCII characters before the text, which need no joined string
         * @param most octets of text: of one that has more, only that is reported
         */
        void send(int kind, long high, long low, int sort, String head, String text, int most) {
            synchronized (Launcher.class) {
                int end = kind == 'X' ? firstLine(text) : text.length();
                int length = length(text, end, most);
                if (length > most) {
                    kind = 'L';
                    end = length = 0;
                }
                put(kind, 1);
                put(2 * Long.BYTES + (sort < 0 ? 0 : 1) + head.length() + length, Integer.BYTES);
                put(high, Long.BYTES);
                put(low, Long.BYTES);
                if (sort >= 0) {
                    put(sort, 1);
                }
                put(head, head.length());
                put(text, end);
                flush();
            }
        }

        /** All that is needed for that is loaded before there is a program. */
        static void prepare() {
            String text = "a\u00e9\u540d\ud83d\ude00";
            length(text, text.length(), text.length());
            new Letter().put(text, text.length());
        }

        /** Of the text's first characters, in octets of UTF-8; more than {@code most} is not counted to the end. */
        static int length(String text, int end, int most) {
            int length = 0;
            for (int at = 0, point; at < end && length <= most; at += Character.charCount(point)) {
                point = text.codePointAt(at);
                length += octets(point);
            }
            return length;
        }

        private static int firstLine(String text) {
            int end = 0;
            while (end < text.length() && end < MESSAGE_MAX && text.charAt(end) != '\n' && text.charAt(end) != '\r') {
                end++;
            }
            return end > 0 && Character.isHighSurrogate(text.charAt(end - 1)) ? end - 1 : end;
        }

        private static int octets(int point) {
            if (point < 0x80 || point >= Character.MIN_SURROGATE && point <= Character.MAX_SURROGATE) {
                return 1;
            }
            return point < 0x800 ? 2 : point < 0x10000 ? 3 : 4;
        }

        /** Half of a pair is a question mark, as the JDK has it. */
        private static long encoded(int point) {
            int last = 0x80 | point & 0x3f;
            int third = 0x80 | point >>> 6 & 0x3f;
            switch (octets(point)) {
                case 1:
                    return point < 0x80 ? point : '?';
                case 2:
                    return (0xc0 | point >>> 6) << 8 | last;
                case 3:
                    return (0xe0 | point >>> 12) << 16 | third << 8 | last;
                default:
                    return (0xf0L | point >>> 18) << 24 | (0x80L | point >>> 12 & 0x3f) << 16 | third << 8 | last;
            }
        }

        private void put(String text, int end) {
            for (int at = 0, point; at < end; at += Character.charCount(point)) {
                point = text.codePointAt(at);
                put(encoded(point), octets(point));
            }
        }

        private void put(long value, int octets) {
            for (int shift = 8 * (octets - 1); shift >= 0; shift -= 8) {
                if (filled == piece.length) {
                    flush();
                }
                piece[filled++] = (byte) (value >>> shift);
            }
        }

        private void flush() {
            write(piece, filled);
            filled = 0;
        }
    }

    /** Read without a buffer that would keep it; a file's own readNBytes asks for a position, which a pipe has not. */
    private static byte[] exactly(int count, InputStream in) throws IOException {
        byte[] bytes = new byte[count];
        for (int at = 0; at < count; ) {
            int got = in.read(bytes, at, count - at);
            if (got < 0) {
                throw new IOException("the node is gone");
            }
            at += got;
        }
        return bytes;
    }

    private static long number(byte[] bytes, int at) {
        long number = 0;
        for (int i = at; i < Math.min(at + Long.BYTES, bytes.length); i++) {
            number = number << 8 | bytes[i] & 0xff;
        }
        return number;
    }

    private static byte[] record(int kind, byte[] payload) {
        int length = payload.length;
        byte[] record = new byte[5 + length];
        record[0] = (byte) kind;
        record[1] = (byte) (length >>> 24);
        record[2] = (byte) (length >>> 16);
        record[3] = (byte) (length >>> 8);
        record[4] = (byte) length;
        System.arraycopy(payload, 0, record, 5, length);
        return record;
    }

    static void write(byte[] record) {
        write(record, record.length);
    }

    private static void write(byte[] bytes, int length) {
        write(bytes, 0, length);
    }

    private static synchronized void write(byte[] bytes, int from, int length) {
        try {
            channel.write(bytes, from, length);
        } catch (IOException hostIsGone) {
            allowHalt();
            Runtime.getRuntime().halt(1);
        }
    }

    /**
     * Lets no Java code end the JVM until {@link Exit} has reported it. The exit code 137 without that report is then a
     * kill from outside, which is the only end after which a protected test runs again.
     */
    private static void blockHalt() {
        haltLock = new Object();
        Host.setHaltLock(null);
    }

    private static void allowHalt() {
        if (haltLock != null) {
            Host.setHaltLock(haltLock);
        }
    }

    /** What begins each event of unit tests, with the nonce at its end: for the frames of one thread alone. */
    static byte[] headOf(long high, long low) {
        byte[] head = new byte[HEAD + 2 * Long.BYTES];
        put(high, head, HEAD);
        put(low, head, HEAD + Long.BYTES);
        return head;
    }

    /** Reports what happens to the unit tests, by the thread that has the nonce. */
    static synchronized void tell(byte[] head, byte[] event) {
        begin(head, 'T', head.length - HEAD + event.length);
        write(head, head.length);
        for (int from = 0; from < event.length; from += PIECE) {
            write(event, from, Math.min(PIECE, event.length - from));
        }
    }

    /**
     * Reports what a unit test prints; nobody has to believe that, so it needs no nonce.
     *
     * <p>This runs on the program's threads, where any call can throw, if only for lack of stack. Each record is
     * therefore one write: a header without its payload would swallow the next records.
     */
    static synchronized void tellOutput(int kind, byte[] bytes, int from, int length) {
        for (int done = 0, count; done < length; done += count) {
            count = Math.min(PIECE - HEAD, length - done);
            begin(OUTPUT, kind, count);
            System.arraycopy(bytes, from + done, OUTPUT, HEAD, count);
            write(OUTPUT, HEAD + count);
        }
    }

    /** Reports a read on empty input, after {@code consumed} bytes. It needs no nonce: the node trusts no report. */
    static synchronized void tellRead(long consumed) {
        begin(READ, 'I', Long.BYTES);
        put(consumed, READ, HEAD);
        write(READ);
    }

    private static void begin(byte[] head, int kind, int length) {
        head[0] = (byte) kind;
        for (int i = 1; i < HEAD; i++) {
            head[i] = (byte) (length >>> 8 * (HEAD - 1 - i));
        }
    }

    private static void put(long value, byte[] to, int at) {
        for (int i = 0; i < Long.BYTES; i++) {
            to[at + i] = (byte) (value >>> 8 * (Long.BYTES - 1 - i));
        }
    }

    /** Reports that an orderly exit began. It has a name, so that the program's first thread is still Thread-0. */
    private static final class Exit extends Thread {
        private final byte[] record;

        Exit(byte[] nonce) {
            super(null, null, "exit", 0, false);
            record = record('E', java.util.Arrays.copyOf(nonce, nonce.length + 1));
        }

        @Override
        public void run() {
            record[record.length - 1] = (byte) (HaltReport.isPatched() ? 1 : 0);
            write(record);
            allowHalt();
        }
    }

    /** What arrives on descriptor 3: the counterpart of {@code protocol.py: encode_task}. */
    record Task(
            boolean returnsValue,
            boolean assertions,
            List<String> libraries,
            List<String> jars,
            List<String> properties,
            long seed,
            int valueMax,
            String mainClass,
            String[] arguments,
            ScreenLoader screen) {
        /**
         * Reads a program, writes its files, and connects its standard streams.
         *
         * @param classes takes the names of its classes; null if nobody needs them
         */
        static Task read(InputStream control, String directory, List<String> classes) throws Throwable {
            DataInputStream in = new DataInputStream(new java.io.BufferedInputStream(control, 65536));
            boolean returnsValue = in.readByte() == 'r';
            boolean assertions = in.readBoolean();
            List<String> libraries = Fields.texts(in);
            List<String> jars = Fields.texts(in);
            List<String> properties = Fields.texts(in);
            long seed = in.readLong();
            int valueMax = in.readInt();
            String mainClass = Fields.text(in);
            String[] arguments = new String[in.readInt()];
            for (int i = 0; i < arguments.length; i++) {
                arguments[i] = Fields.text(in);
            }
            for (int count = in.readInt(); count > 0; count--) {
                String name = Fields.text(in);
                if (classes != null) {
                    classes.add(name);
                }
                File file = new File(directory, name.startsWith("META-INF/") ? name : name.concat(".class"));
                file.getParentFile().mkdirs();
                try (FileOutputStream out = new FileOutputStream(file)) {
                    out.write(Fields.bytes(in));
                }
            }
            for (int count = in.readInt(); count > 0; count--) {
                File file = new File(Fields.text(in));
                if (file.getParentFile() != null) {
                    file.getParentFile().mkdirs();
                }
                if (file.getName().equals(".javacluster-folder")) { // EMPTY_FOLDER in wire/jobs.py
                    Fields.bytes(in);
                    continue;
                }
                try (FileOutputStream out = new FileOutputStream(file)) {
                    out.write(Fields.bytes(in));
                }
            }
            if (in.readBoolean()) {
                FileLog.start(Fields.texts(in), directory);
            }
            byte[] marker = Fields.bytes(in);
            if (marker.length > 0) {
                Streams.multiplexError(marker);
            }
            if (in.readBoolean()) {
                Streams.reportReads();
            }
            if (in.readBoolean()) {
                Streams.redirectInput(in, in.readInt(), directory);
            }
            ScreenLoader screen = in.readBoolean() ? new ScreenLoader(in) : null;
            return new Task(
                    returnsValue, assertions, libraries, jars, properties, seed, valueMax, mainClass, arguments, screen);
        }

        String command() {
            return arguments.length == 0 ? mainClass : mainClass.concat(" ").concat(String.join(" ", arguments));
        }
    }
}
