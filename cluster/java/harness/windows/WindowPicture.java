package javacluster.windows;

import java.awt.Dimension;
import java.awt.Graphics;
import java.awt.Rectangle;
import java.awt.image.BufferedImage;
import java.awt.image.DataBufferInt;
import java.util.Arrays;

/** The captured pixels of a window, and those that the worker has. */
final class WindowPicture {
    private static final long HASH_MULTIPLIER = 0x9e3779b97f4a7c15L;

    private final int width;
    private final int height;
    private final BufferedImage image;
    private final int[] pixels;
    private int[] sent;

    WindowPicture(Dimension size) {
        width = size.width;
        height = size.height;
        image = new BufferedImage(width, height, BufferedImage.TYPE_INT_RGB);
        pixels = ((DataBufferInt) image.getRaster().getDataBuffer()).getData();
    }

    boolean hasSize(Dimension size) {
        return size.width == width && size.height == height;
    }

    boolean isNew() {
        return sent == null;
    }

    void capture(ScreenWindowPeer peer) {
        Graphics graphics = image.createGraphics();
        peer.compose(graphics);
        graphics.dispose();
    }

    /** Returns a hash of the pixels. That of {@code Arrays} would miss some shapes that move by whole rows. */
    long computeChecksum() {
        long checksum = 0;
        for (int pixel : pixels) {
            checksum = Long.rotateLeft((checksum + pixel) * HASH_MULTIPLIER, 1);
        }
        return checksum;
    }

    /** Returns the changes since the previous patch, or null if there are none. */
    Patch takePatch(int window, boolean full) {
        Rectangle area = full || isNew() ? new Rectangle(width, height) : findChangedArea();
        if (area.isEmpty()) {
            return null;
        }
        if (isNew()) {
            sent = new int[pixels.length];
        }
        System.arraycopy(pixels, area.y * width, sent, area.y * width, area.height * width);
        return new Patch(window, area.x, area.y, Png.encode(pixels, width, area));
    }

    private Rectangle findChangedArea() {
        int left = width;
        int right = 0;
        int top = height;
        int bottom = 0;
        for (int y = 0; y < height; y++) {
            int row = y * width;
            int first = Arrays.mismatch(pixels, row, row + width, sent, row, row + width);
            if (first >= 0) {
                int end = width;
                while (end > right && pixels[row + end - 1] == sent[row + end - 1]) {
                    end--;
                }
                left = Math.min(left, first);
                right = end;
                top = Math.min(top, y);
                bottom = y + 1;
            }
        }
        return new Rectangle(left, top, right - left, bottom - top);
    }
}
