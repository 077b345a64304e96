package javacluster.windows;

import java.awt.event.InputEvent;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

/** An action of a person: {@code WindowEvent} of {@code cluster/wire/windows.py}. */
record Input(Kind kind, int window, int x, int y, int button, int count, int key, int modifiers, int location, String text) {
    private static final int[] MODIFIER_MASKS = {
        InputEvent.SHIFT_DOWN_MASK, InputEvent.CTRL_DOWN_MASK, InputEvent.META_DOWN_MASK, InputEvent.ALT_DOWN_MASK,
    };

    enum Kind { MOUSE_DOWN, MOUSE_UP, MOUSE_MOVE, MOUSE_LEAVE, WHEEL, KEY_DOWN, KEY_UP, TEXT, FOCUS, MOVE, RESIZE, CLOSE }

    /** Reads an action, and converts its modifiers to those of AWT. */
    static Input read(DataInputStream stream) throws IOException {
        Kind kind = Kind.values()[stream.readInt()];
        int window = stream.readInt();
        int x = stream.readInt();
        int y = stream.readInt();
        int button = stream.readInt();
        int count = stream.readInt();
        int key = stream.readInt();
        int modifiers = convertModifiers(stream.readInt());
        int location = stream.readInt();
        String text = new String(stream.readNBytes(stream.readInt()), StandardCharsets.UTF_8);
        return new Input(kind, window, x, y, button, count, key, modifiers, location, text);
    }

    private static int convertModifiers(int bits) {
        int masks = 0;
        for (int bit = 0; bit < MODIFIER_MASKS.length; bit++) {
            if ((bits & 1 << bit) != 0) {
                masks |= MODIFIER_MASKS[bit];
            }
        }
        return masks;
    }

    boolean supersedes(Input earlier) {
        boolean continuous = kind == Kind.MOUSE_MOVE || kind == Kind.MOVE || kind == Kind.RESIZE;
        return continuous && kind == earlier.kind && window == earlier.window;
    }
}
