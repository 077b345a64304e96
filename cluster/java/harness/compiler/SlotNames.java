package javacluster.internal;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps the messages of {@code NullPointerException} as they are without the checks of loops.
 *
 * <p>Such a message names a variable by its slot, as in {@code "<local3>" is null}. The counters of the checks take the
 * first slots after a method's parameters, and so move all other variables. This class gives those a
 * {@code LocalVariableTable} (JVMS 4.7.13) whose names have the earlier numbers.
 */
final class SlotNames {
    /** The first value of each counter. The counters are assigned by the first instructions of their method. */
    static final int MARK = 0x4c4f4f50;

    /** The JIT compilers skip a method of more than 8,000 bytes. The worker's guards need some room too. */
    private static final int CODE_MAX = 7500;

    private static final int POOL_COUNT_AT = 8;
    private static final int POOL_COUNT_MAX = 0xf000;
    private static final int UTF8 = 1;
    private static final int INTEGER = 3;
    private static final int LONG = 5;
    private static final int DOUBLE = 6;

    /** Bytes of a constant after its tag, by tag (JVMS 4.4); a text adds its length. */
    private static final byte[] SIZES = {0, 2, 0, 4, 4, 8, 8, 2, 2, 4, 4, 4, 4, 0, 0, 3, 2, 4, 4, 2, 2};

    private static final int LDC = 0x12;
    private static final int LDC_W = 0x13;
    private static final int ISTORE = 0x36;
    private static final int ISTORE_0 = 0x3b;
    private static final int ISTORE_3 = 0x3e;

    private final ByteBuffer in;
    private final Map<String, Integer> added = new LinkedHashMap<>();
    private int poolCount;
    private int codeName;
    private int mark;

    private SlotNames(byte[] classFile) {
        in = ByteBuffer.wrap(classFile);
    }

    /**
     * Returns a class file with the tables.
     *
     * @throws IOException if the class or a method is too large for checks
     */
    static byte[] restore(byte[] classFile) throws IOException {
        return new SlotNames(classFile).rewrite();
    }

    private byte[] rewrite() throws IOException {
        readPool();
        int poolEnd = in.position();
        ByteArrayOutputStream rest = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(rest);
        out.write(take(6));  // flags, class and superclass
        out.write(take(2 * copyCount(out)));  // interfaces
        copyMembers(out);  // fields
        copyMembers(out);  // methods
        out.write(take(in.remaining()));

        if (poolCount + added.size() > POOL_COUNT_MAX) {
            throw new IOException("the class has too many constants");
        }
        ByteArrayOutputStream whole = new ByteArrayOutputStream();
        out = new DataOutputStream(whole);
        out.write(in.array(), 0, POOL_COUNT_AT);
        out.writeShort(poolCount + added.size());
        out.write(in.array(), POOL_COUNT_AT + 2, poolEnd - POOL_COUNT_AT - 2);
        for (String text : added.keySet()) {
            out.write(UTF8);
            out.writeUTF(text);
        }
        rest.writeTo(out);
        return whole.toByteArray();
    }

    private void readPool() {
        poolCount = in.position(POOL_COUNT_AT).getChar();
        for (int index = 1; index < poolCount; index++) {
            int tag = in.get();
            byte[] constant = take(tag == UTF8 ? in.getChar() : SIZES[tag]);
            if (tag == UTF8 && new String(constant, StandardCharsets.ISO_8859_1).equals("Code")) {
                codeName = index;
            } else if (tag == INTEGER && ByteBuffer.wrap(constant).getInt() == MARK) {
                mark = index;
            } else if (tag == LONG || tag == DOUBLE) {
                index++;
            }
        }
    }

    private void copyMembers(DataOutputStream out) throws IOException {
        for (int members = copyCount(out); members > 0; members--) {
            out.write(take(6));  // flags, name and descriptor
            for (int attributes = copyCount(out); attributes > 0; attributes--) {
                int name = copyCount(out);
                byte[] body = take(in.getInt());
                byte[] written = name == codeName ? addTable(body) : body;
                out.writeInt(written.length);
                out.write(written);
            }
        }
    }

    /** Returns the body of a {@code Code} attribute, with a table if the method has counters. */
    private byte[] addTable(byte[] attribute) throws IOException {
        ByteBuffer body = ByteBuffer.wrap(attribute);
        int slots = body.getChar(2);
        int length = body.getInt(4);
        List<Integer> counters = readCounters(body.slice(8, length));
        if (counters.isEmpty()) {
            return attribute;
        }
        if (length > CODE_MAX) {
            throw new IOException("a method is too large");
        }
        int countAt = 8 + length + 2 + 8 * body.getChar(8 + length);  // behind the code and the exception table
        body.putChar(countAt, (char) (body.getChar(countAt) + 1));
        int firstMoved = counters.get(0) + counters.size();

        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(bytes);
        out.write(attribute);
        out.writeShort(addText("LocalVariableTable"));
        out.writeInt(2 + 10 * (slots - firstMoved));
        out.writeShort(slots - firstMoved);
        for (int slot = firstMoved; slot < slots; slot++) {
            out.writeShort(0);
            out.writeShort(length);
            out.writeShort(addText("<local" + (slot - counters.size()) + ">"));
            out.writeShort(addText("I"));  // the JVM does not compare this type with the code
            out.writeShort(slot);
        }
        return bytes.toByteArray();
    }

    /** Returns the slots in which the first instructions store {@link #MARK}. */
    private List<Integer> readCounters(ByteBuffer code) {
        List<Integer> slots = new ArrayList<>();
        while (code.remaining() > 4) {
            int load = code.get();
            int constant = load == LDC ? Byte.toUnsignedInt(code.get()) : load == LDC_W ? code.getChar() : -1;
            int store = code.get();
            if (constant != mark || store != ISTORE && (store < ISTORE_0 || store > ISTORE_3)) {
                break;
            }
            slots.add(store == ISTORE ? Byte.toUnsignedInt(code.get()) : store - ISTORE_0);
        }
        return slots;
    }

    /** Returns the index of a text that is appended to the constant pool. */
    private int addText(String text) {
        return added.computeIfAbsent(text, none -> poolCount + added.size());
    }

    private int copyCount(DataOutputStream out) throws IOException {
        int count = in.getChar();
        out.writeShort(count);
        return count;
    }

    private byte[] take(int length) {
        byte[] bytes = new byte[length];
        in.get(bytes);
        return bytes;
    }
}
