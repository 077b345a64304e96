package javacluster.windows;

import java.awt.Color;
import java.awt.Window;
import javax.swing.RootPaneContainer;

/** Makes a transparent window opaque, since pictures have no alpha channel. */
final class Backdrop {
    /** Both black and white text are readable on this grey. */
    private static final int GREY = 160;
    private static final int OPAQUE = 255;

    private Backdrop() { }

    /** Replaces a window's transparent background with the colour that it has in front of a grey desktop. */
    static void fill(Window window) {
        Color color = window.getBackground();
        if (color == null || color.getAlpha() == OPAQUE) {
            return;
        }
        int alpha = color.getAlpha();
        Color blended = new Color(blend(color.getRed(), alpha), blend(color.getGreen(), alpha), blend(color.getBlue(), alpha));
        SurfacePeer.COMPONENTS.setBackground(window, blended);
    }

    /** Lets the root pane erase the previous picture. AWT makes all panes of a transparent window transparent. */
    static void restoreRootPane(Window window) {
        if (window instanceof RootPaneContainer container && container.getRootPane() != null) {
            container.getRootPane().setOpaque(true);
        }
    }

    private static int blend(int channel, int alpha) {
        return (channel * alpha + GREY * (OPAQUE - alpha)) / OPAQUE;
    }
}
