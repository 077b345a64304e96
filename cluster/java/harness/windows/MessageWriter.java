package javacluster.windows;

import java.awt.Rectangle;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;

/** Writes messages for the worker: a letter, the payload's length and the payload, in one write. */
final class MessageWriter {
    private static final int FRAME = 'F';
    private static final int IDLE = 'Z';
    private static final int STILL = 'S';
    private static final int LIMIT = 'L';

    private final OutputStream messages;

    MessageWriter(OutputStream messages) {
        this.messages = messages;
    }

    static byte[] encodeWindows(List<WindowState> windows) {
        Bytes data = new Bytes().addInt(windows.size());
        for (WindowState window : windows) {
            Rectangle bounds = window.bounds();
            data.addInt(window.id()).addInt(window.kind().ordinal()).addText(window.title());
            data.addInt(bounds.x).addInt(bounds.y).addInt(bounds.width).addInt(bounds.height);
            data.addInt(window.owner()).addBoolean(window.decorated()).addBoolean(window.resizable());
            data.addBoolean(window.focused()).addBoolean(window.blocked());
            data.addInt(window.cursor()).addBoolean(window.textInput()).addBoolean(window.maximized());
        }
        return data.toArray();
    }

    void writeFrame(boolean full, byte[] encodedWindows, List<Patch> patches) {
        Bytes payload = new Bytes().addBoolean(full).addRaw(encodedWindows).addInt(patches.size());
        for (Patch patch : patches) {
            payload.addInt(patch.window()).addInt(patch.x()).addInt(patch.y()).addWithLength(patch.png());
        }
        write(FRAME, payload);
    }

    void writeIdle() {
        write(IDLE, new Bytes());
    }

    void writeStill() {
        write(STILL, new Bytes());
    }

    void writeLimit(String message) {
        write(LIMIT, new Bytes().addText(message));
    }

    private void write(int letter, Bytes payload) {
        try {
            messages.write(new Bytes().addByte(letter).addWithLength(payload.toArray()).toArray());
            messages.flush();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }
}
