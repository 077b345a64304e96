package javacluster.internal;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;

/** Reads the name of a class out of its file (JVMS 4), which may be called otherwise. */
final class ClassName {
    private static final int MAGIC = 0xcafebabe;

    /** The version of JDK 1's class files is that of JDK 17's, less 16. */
    private static final int VERSION_OF_ZERO = 44;

    private ClassName() {}

    /**
     * Returns the internal name, such as {@code demo/Main}.
     *
     * @param file its name, for the message
     * @throws Support.Damaged if it is no class file, or one of a JDK that is newer than this
     */
    static String of(String file, byte[] bytes) throws Support.Damaged {
        try (DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes))) {
            if (in.readInt() != MAGIC) {
                throw new Support.Damaged(file, "this is no class file");
            }
            in.readUnsignedShort();
            int release = in.readUnsignedShort() - VERSION_OF_ZERO;
            int own = Runtime.version().feature();
            if (release > own) {
                String why = "compiled for Java " + release + ", and this is Java " + own;
                throw new Support.Damaged(file, why + ": compile it with --release " + own);
            }
            String name = name(in);
            if (isName(name)) {
                return name;
            }
        } catch (IOException | IndexOutOfBoundsException damaged) {
            // as if it had no name
        }
        throw new Support.Damaged(file, "this class file is damaged");
    }

    private static String name(DataInputStream in) throws IOException {
        int count = in.readUnsignedShort();
        String[] texts = new String[count];
        int[] types = new int[count];
        for (int index = 1; index < count; index++) {
            int tag = in.readUnsignedByte();
            switch (tag) {
                case 1 -> texts[index] = in.readUTF();
                case 7 -> types[index] = in.readUnsignedShort();
                case 5, 6 -> {
                    in.readLong();
                    index++;  // they take two places
                }
                case 3, 4, 9, 10, 11, 12, 17, 18 -> in.readInt();
                case 8, 16, 19, 20 -> in.readUnsignedShort();
                case 15 -> in.skipNBytes(3);
                default -> throw new IOException("no such constant");
            }
        }
        in.readUnsignedShort();
        return texts[types[in.readUnsignedShort()]];
    }

    /** Whether a file below some directory can have the name. */
    private static boolean isName(String name) {
        if (name == null || name.indexOf('\0') >= 0) {
            return false;
        }
        for (String part : name.split("/", -1)) {
            if (part.isEmpty() || part.equals(".") || part.equals("..")) {
                return false;
            }
        }
        return true;
    }
}
