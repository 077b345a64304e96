package javacluster.tests;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;

/**
 * Keeps the names and string literals of the tests and the submission interned from the start.
 *
 * <p>The JVM interns a literal at its first use, and a method's name for a stack trace. Unless both are kept, a program
 * can name its methods after possible answers, and see which of these strings survive a garbage collection.
 */
final class InternedConstants {
    private static final List<String> KEPT = new ArrayList<>();

    /** After the magic number and the version. */
    private static final int COUNT_AT = 8;

    private InternedConstants() {}

    /** Interns the text constants of all class files in a directory, and returns them. */
    static List<String> keepAll(File directory) throws IOException {
        for (File file : directory.listFiles()) {
            if (file.isDirectory()) {
                keepAll(file);
            } else if (file.getName().endsWith(".class")) {
                keep(Files.readAllBytes(file.toPath()));
            }
        }
        return KEPT;
    }

    /** Reads the constant pool (JVMS 4.4). */
    private static void keep(byte[] classFile) throws IOException {
        int count = readShort(classFile, COUNT_AT);
        int at = COUNT_AT + 2;
        int index = 1;
        while (index < count) {
            int tag = classFile[at++];
            if (tag == 1) {
                KEPT.add(readText(classFile, at).intern());
            }
            at += switch (tag) {
                case 1 -> 2 + readShort(classFile, at);
                case 7, 8, 16, 19, 20 -> 2;
                case 15 -> 3;
                case 3, 4, 9, 10, 11, 12, 17, 18 -> 4;
                case 5, 6 -> 8;
                default -> throw new IOException("unknown constant");
            };
            index += tag == 5 || tag == 6 ? 2 : 1;
        }
    }

    /** Streams are slow in a new JVM, so only a text beyond ASCII is read from one. */
    private static String readText(byte[] bytes, int at) throws IOException {
        String text = new String(bytes, at + 2, readShort(bytes, at), StandardCharsets.US_ASCII);
        boolean isAscii = text.indexOf('\ufffd') < 0;
        return isAscii ? text : new DataInputStream(new ByteArrayInputStream(bytes, at, bytes.length)).readUTF();
    }

    private static int readShort(byte[] bytes, int at) {
        return (bytes[at] & 0xff) << 8 | bytes[at + 1] & 0xff;
    }
}
