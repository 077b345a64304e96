package javacluster.trace;

import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;

/** Delivers one line for each read, as a terminal does, so that a reader can't buffer the lines of a later one. */
final class TypedLines extends InputStream {
    final InputStream source;

    TypedLines(InputStream source) {
        this.source = source;
    }

    @Override
    public int read() throws IOException {
        return source.read();
    }

    @Override
    public int read(byte[] bytes, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, bytes.length);
        int count = 0;
        int next = 0;
        while (count < length && next != '\n') {
            next = source.read();
            if (next < 0) {
                return count > 0 ? count : -1;
            }
            bytes[offset + count++] = (byte) next;
        }
        return count;
    }

    @Override
    public void close() throws IOException {
        source.close();
    }
}
