package javacluster.internal;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import jdk.internal.vm.annotation.Hidden;

/** Connects a program's standard streams. The JVM starts with pipes, before its program is known. */
final class Streams {
    /** In the class directory, where {@code /dev/stdin} of the sandbox leads: see {@code startup.py}. */
    private static final String INPUT = ".stdin";

    private static final int CHUNK = 65536;

    /** Keeps the descriptor from being closed by the garbage collector. */
    private static FileInputStream input;

    private static boolean isTyped;

    private Streams() {}

    /** Makes standard input deliver one line for each read, now and after each {@link #setInput}. */
    static void typeInput() {
        isTyped = true;
        setInput(System.in);
    }

    static void setInput(InputStream in) {
        System.setIn(isTyped ? new TypedLines(in) : in);
    }

    /** As at a terminal, a reader can't buffer the lines that are meant for a later reader. */
    private static final class TypedLines extends FilterInputStream {
        TypedLines(InputStream source) {
            super(source);
        }

        @Override
        public int read(byte[] bytes, int from, int length) throws IOException {
            int count = 0;
            for (int next = 0; count < length && next != '\n' && (next = in.read()) >= 0; ) {
                bytes[from + count++] = (byte) next;
            }
            return count == 0 && length > 0 ? -1 : count;
        }

        /** The JDK's readers go on filling their buffers for as long as input is available. */
        @Override
        public int available() {
            return 0;
        }
    }

    /** Copies the next {@code size} bytes to a file, and makes that file the standard input. */
    static void redirectInput(DataInputStream in, int size, String directory) throws Throwable {
        File file = new File(directory, INPUT);
        try (FileOutputStream out = new FileOutputStream(file)) {
            byte[] chunk = new byte[Math.min(size, CHUNK)];
            for (int left = size; left > 0; left -= chunk.length) {
                int count = Math.min(left, chunk.length);
                in.readFully(chunk, 0, count);
                out.write(chunk, 0, count);
            }
        }
        file.setReadOnly();
        input = new FileInputStream(file);
        Host.assign(FileDescriptor.in, input.getFD());
        if (directory.equals(System.getProperty("user.dir"))) {
            file.delete();  // without a sandbox, the program would find it among its own files
        }
    }

    /** Has the node notified whenever {@code System.in} is about to block, or is polled for input. */
    static void reportReads() {
        System.setIn(new Polled(new Reporting()));
    }

    /** The buffer of standard input. Only here is it known whether both the buffer and the pipe are empty. */
    private static final class Polled extends BufferedInputStream {
        private final Reporting source;

        Polled(Reporting source) {
            super(source);
            this.source = source;
        }

        @Override
        @Hidden
        public int available() throws IOException {
            int count = super.available();
            if (count == 0) {
                source.countEmptyPoll();
            }
            return count;
        }
    }

    /** The pipe of standard input. Each offset is reported at most once. */
    private static final class Reporting extends InputStream {
        /** Polls that are closer together are one check, such as that of a program which discards early input. */
        private static final long POLLING_NANOS = 10_000_000;

        private final FileInputStream pipe = new FileInputStream(FileDescriptor.in);
        private final byte[] single = new byte[1];
        private long consumed;
        private long reported = -1;
        private long polled = -1;
        private long firstPollNanos;

        /** Reports a program that finds no input for the second time at this offset. */
        synchronized void countEmptyPoll() {
            boolean isFirst = polled < consumed;
            if (reported == consumed || (!isFirst && System.nanoTime() - firstPollNanos < POLLING_NANOS) || isInRead()) {
                return;
            }
            if (isFirst) {
                polled = consumed;
                firstPollNanos = System.nanoTime();
            } else {
                reported = consumed;
                Launcher.tellRead(consumed);
            }
        }

        /** Whether the caller is a read of the JDK, which asks for more before it returns the input that it has. */
        private static boolean isInRead() {
            for (StackTraceElement frame : new Throwable().getStackTrace()) {
                if (!"java.base".equals(frame.getModuleName())) {
                    return false;
                }
                if (frame.getMethodName().equals("read")) {
                    return true;
                }
            }
            return false;
        }

        @Override
        @Hidden
        public int read() throws IOException {
            return read(single, 0, 1) < 0 ? -1 : single[0] & 0xff;
        }

        @Override
        @Hidden
        public synchronized int read(byte[] bytes, int from, int count) throws IOException {
            if (count > 0 && reported < consumed && pipe.available() == 0) {
                reported = consumed;
                Launcher.tellRead(consumed);
            }
            int got = pipe.read(bytes, from, count);
            consumed += Math.max(got, 0);
            return got;
        }

        @Override
        @Hidden
        public int available() throws IOException {
            return pipe.available();
        }

        @Override
        public void close() throws IOException {
            pipe.close();
        }
    }

    /** Sends {@code System.err} through the pipe of standard output, so that the node sees the order of both. */
    static void multiplexError(byte[] marker) throws Throwable {
        FilterOutputStream buffer = (FilterOutputStream) Host.target(System.err);
        Host.setTarget(buffer, new Framed(Host.target(buffer), marker));
    }

    /**
     * Writes frames of marker, data and marker to standard output; {@code output.py} is the other end.
     *
     * <p>Standard output itself is not wrapped: it costs nothing, and the order holds for all of its writers. Nothing
     * is allocated here, as the heap may be full.
     */
    private static final class Framed extends OutputStream {
        /** The kernel does not mix a write of at most PIPE_BUF bytes with those of other threads. */
        private final byte[] frame = new byte[4096];
        private final byte[] single = new byte[1];
        private final FileOutputStream carrier = new FileOutputStream(FileDescriptor.out);
        private final OutputStream direct;
        private final byte[] marker;

        Framed(OutputStream direct, byte[] marker) {
            this.direct = direct;
            this.marker = marker;
            System.arraycopy(marker, 0, frame, 0, marker.length);
        }

        @Override
        @Hidden
        public synchronized void write(int one) throws IOException {
            single[0] = (byte) one;
            write(single, 0, 1);
        }

        @Override
        @Hidden
        public synchronized void write(byte[] bytes, int from, int count) throws IOException {
            // Another stream on FileDescriptor.err writes to the pipe of standard error, and must not be overtaken.
            while (count > 0 && FileDescriptor.out.valid() && !Host.isShared(FileDescriptor.err)) {
                int size = Math.min(count, frame.length - 2 * marker.length);
                System.arraycopy(bytes, from, frame, marker.length, size);
                System.arraycopy(marker, 0, frame, marker.length + size, marker.length);
                try {
                    carrier.write(frame, 0, size + 2 * marker.length);
                } catch (IOException closedMeanwhile) {
                    break;
                }
                from += size;
                count -= size;
            }
            if (count > 0) {
                direct.write(bytes, from, count);
            }
        }

        @Override
        public void close() throws IOException {
            direct.close();
        }
    }
}
