package javacluster.internal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;

/**
 * Lists what is in a jar in memory, and inflates a file of it when that is read.
 *
 * <p>The JDK's {@code ZipFile} wants a file on disk, and the compiler has none; its {@code ZipInputStream} inflates
 * everything, of which a program needs a few classes.
 */
final class Jar {
    private static final int ENTRIES_MAX = 65_534;

    /** Bytes of one class; those that compilers make have a tenth at most. */
    private static final int CLASS_MAX = 8 << 20;

    private static final int END = 0x06054b50;
    private static final int END_LENGTH = 22;
    private static final int COMMENT_MAX = 0xffff;
    private static final int HEADER = 0x02014b50;
    private static final int HEADER_LENGTH = 46;
    private static final int LOCAL = 0x04034b50;
    private static final int LOCAL_LENGTH = 30;
    private static final int STORED = 0;
    private static final int DEFLATED = 8;

    private final ByteBuffer bytes;

    private Jar(ByteBuffer bytes) {
        this.bytes = bytes.order(ByteOrder.LITTLE_ENDIAN);
    }

    /**
     * Lists the files in a jar.
     *
     * @param file its name, for the message
     * @throws Support.Damaged if it is none, or has too many
     */
    static List<Entry> entries(String file, ByteBuffer bytes) throws Support.Damaged {
        try {
            return new Jar(bytes).entries(file);
        } catch (IndexOutOfBoundsException damaged) {
            throw new Support.Damaged(file, "this jar is damaged");
        }
    }

    private List<Entry> entries(String file) throws Support.Damaged {
        int end = bytes.capacity() - END_LENGTH;
        int lowest = Math.max(end - COMMENT_MAX, 0);
        while (end >= lowest && bytes.getInt(end) != END) {
            end--;
        }
        if (end < lowest) {
            throw new Support.Damaged(file, "this is no jar, or a damaged one");
        }
        int count = Short.toUnsignedInt(bytes.getShort(end + 10));
        if (count > ENTRIES_MAX) {
            throw new Support.Damaged(file, "a jar has at most " + ENTRIES_MAX + " files");
        }
        int at = end - bytes.getInt(end + 12);
        int first = at - bytes.getInt(end + 16);  // something may stand before the jar
        List<Entry> entries = new ArrayList<>(count);
        for (; count > 0; count--) {
            if (bytes.getInt(at) != HEADER) {
                throw new Support.Damaged(file, "this jar is damaged");
            }
            int nameLength = Short.toUnsignedInt(bytes.getShort(at + 28));
            byte[] name = new byte[nameLength];
            bytes.get(at + HEADER_LENGTH, name);
            entries.add(new Entry(
                    this,
                    new String(name, StandardCharsets.UTF_8),
                    bytes.getShort(at + 10),
                    first + bytes.getInt(at + 42),
                    bytes.getInt(at + 20),
                    bytes.getInt(at + 24)));
            int others = Short.toUnsignedInt(bytes.getShort(at + 30)) + Short.toUnsignedInt(bytes.getShort(at + 32));
            at += HEADER_LENGTH + nameLength + others;
        }
        return entries;
    }

    /**
     * A file in a jar.
     *
     * @param method how it is compressed
     * @param at where it begins, with a header of its own
     * @param packed its length there
     * @param length its length
     */
    record Entry(Jar jar, String name, int method, int at, int packed, int length) implements Support.Bytes {
        boolean isClass() {
            return name.endsWith(".class") && !name.startsWith("META-INF/");
        }

        @Override
        public byte[] get() throws IOException {
            try {
                return jar.read(this);
            } catch (IndexOutOfBoundsException | DataFormatException damaged) {
                throw new IOException("damaged in its jar");
            }
        }
    }

    private byte[] read(Entry entry) throws IOException, DataFormatException {
        if (entry.length < 0 || entry.length > CLASS_MAX) {
            throw new IOException("larger than " + CLASS_MAX + " bytes");
        }
        if (bytes.getInt(entry.at) != LOCAL) {
            throw new IndexOutOfBoundsException();
        }
        int at = entry.at + LOCAL_LENGTH
                + Short.toUnsignedInt(bytes.getShort(entry.at + 26))
                + Short.toUnsignedInt(bytes.getShort(entry.at + 28));
        byte[] content = new byte[entry.length];
        if (entry.method == STORED) {
            bytes.get(at, content);
            return content;
        }
        if (entry.method != DEFLATED) {
            throw new IOException("compressed in a way that Java does not know");
        }
        Inflater inflater = new Inflater(true);
        try {
            inflater.setInput(bytes.slice(at, entry.packed));
            int done = 0;
            for (int more = 1; done < content.length && more > 0; done += more) {
                more = inflater.inflate(content, done, content.length - done);
            }
            if (done < content.length) {
                throw new DataFormatException();
            }
            return content;
        } finally {
            inflater.end();
        }
    }
}
