package javacluster.windows;

import java.awt.Rectangle;

/** What the client knows of a window besides its pixels: {@code Window} of {@code cluster/wire/windows.py}. */
record WindowState(
        int id, Kind kind, String title, Rectangle bounds, int owner, boolean decorated, boolean resizable, boolean focused,
        boolean blocked, int cursor, boolean textInput, boolean maximized) {
    enum Kind { FRAME, DIALOG, POPUP }
}
