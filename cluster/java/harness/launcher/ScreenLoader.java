package javacluster.internal;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.reflect.InvocationTargetException;
import java.util.HashMap;
import java.util.Map;

/**
 * Loads the toolkit of {@code harness/windows}, and connects it to the worker ({@code windows/link.py}).
 *
 * <p>With a class loader of its own, the toolkit gets the JDK's internal packages while the program does not, and no
 * class of the program can replace one of the toolkit's.
 */
final class ScreenLoader extends ClassLoader {
    private static final String ENTRY_CLASS = "javacluster.windows.Screen";
    private static final int RECORD = 'G';

    static {
        registerAsParallelCapable();
    }

    private final Map<String, byte[]> classFiles = new HashMap<>();
    private final InputStream commands;
    private final boolean isLive;

    /** Reads the result of {@code encode_screen}; the rest of the stream has the toolkit's commands. */
    ScreenLoader(DataInputStream control) throws IOException {
        super(null);
        isLive = control.readBoolean();
        for (int count = control.readInt(); count > 0; count--) {
            classFiles.put(Fields.text(control).replace('/', '.'), Fields.bytes(control));
        }
        commands = control;
    }

    /** Gives the JVM its screen. The thread of the program's entry method calls this. */
    void install() throws Throwable {
        Host.exportTo("jdk.internal.access", getUnnamedModule());
        Class<?> screen = loadClass(ENTRY_CLASS);
        try {
            screen.getMethod("install", InputStream.class, OutputStream.class, boolean.class)
                    .invoke(null, commands, new MessageStream(), isLive);
        } catch (InvocationTargetException failure) {
            throw failure.getCause();
        }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
        byte[] classFile = classFiles.get(name);
        if (classFile == null) {
            throw new ClassNotFoundException(name);
        }
        return defineClass(name, classFile, 0, classFile.length);
    }

    /** Sends each write as one message, in consecutive records. */
    private static final class MessageStream extends OutputStream {
        @Override
        public void write(int value) throws IOException {
            throw new IOException("a message must be written at once");
        }

        @Override
        public void write(byte[] message, int from, int length) {
            Launcher.tellOutput(RECORD, message, from, length);
        }
    }
}
