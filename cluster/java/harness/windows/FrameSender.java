package javacluster.windows;

import java.awt.Cursor;
import java.awt.Dimension;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Captures the visible windows, and sends what the worker does not have yet. */
final class FrameSender {
    /** How long a frame waits for a busy event thread. */
    private static final long PATIENCE_MS = 200;
    /** The same for the last frame: a program may exit before its first painting has ended. */
    private static final long LAST_PATIENCE_MS = 2000;

    private final WindowManager manager;
    private final Pointer pointer;
    private final MessageWriter writer;
    private final EventGap gap = new EventGap();
    private final StillDetector stillDetector = new StillDetector();
    private final InputHints hints;
    private Map<Integer, WindowPicture> pictures = Map.of();
    private List<WindowState> windows = List.of();
    private byte[] sentWindows = MessageWriter.encodeWindows(List.of());
    private boolean ended;

    FrameSender(WindowManager manager, Pointer pointer, MessageWriter writer) {
        this.manager = manager;
        this.pointer = pointer;
        this.writer = writer;
        hints = new InputHints(manager, pointer);
    }

    /** Sends a frame if it is to be full or has changes, and returns whether it did. */
    synchronized boolean sendFrame(boolean full) {
        return send(full, PATIENCE_MS);
    }

    /** Captures the windows only to notice whether they change. */
    synchronized void sample() {
        if (ended || manager.listVisible().isEmpty()) {
            return;
        }
        boolean responds = gap.run(this::capture, PATIENCE_MS);
        long checksum = Arrays.hashCode(MessageWriter.encodeWindows(windows));
        for (WindowPicture picture : pictures.values()) {
            checksum += picture.computeChecksum();
        }
        stillDetector.addSample(checksum, !responds || Threads.isAnyBlocked());
    }

    synchronized void sendAtTimeLimit() {
        // An animation needs no further sample, and has little time left for its picture.
        if (stillDetector.isStill()) {
            sample();
        }
        if (!ended && stillDetector.isStill()) {
            writer.writeStill();
        }
        sendFrame(true);
    }

    synchronized void sendLastFrame() {
        send(true, LAST_PATIENCE_MS);
        ended = true;
    }

    synchronized void reportIdle() {
        if (send(true, LAST_PATIENCE_MS)) {
            writer.writeIdle();
        }
        ended = true;
    }

    private boolean send(boolean full, long patienceMs) {
        if (ended) {
            return false;
        }
        if (manager.hasWindows()) {
            hints.refresh();
            gap.run(this::capture, patienceMs);
        } else {
            // An event would start the event thread, which delays the JVM's exit.
            capture();
        }
        if (!checkWindowLimits()) {
            return false;
        }
        List<Patch> patches = new ArrayList<>();
        long bytes = 0;
        boolean coversAll = true;
        for (WindowState window : windows) {
            WindowPicture picture = pictures.get(window.id());
            coversAll &= full || picture.isNew();
            Patch patch = picture.takePatch(window.id(), full);
            if (patch != null) {
                patches.add(patch);
                bytes += patch.png().length;
            }
        }
        byte[] encodedWindows = MessageWriter.encodeWindows(windows);
        boolean due = full || !patches.isEmpty() || !Arrays.equals(encodedWindows, sentWindows);
        if (!due || !checkLimit(bytes, Limits.PICTURES_BYTES_MAX, "bytes of PNG pictures")) {
            return false;
        }
        sentWindows = encodedWindows;
        writer.writeFrame(coversAll, encodedWindows, patches);
        return true;
    }

    private void capture() {
        List<WindowState> states = new ArrayList<>();
        Map<Integer, WindowPicture> captured = new HashMap<>();
        for (ScreenWindowPeer peer : manager.listVisible()) {
            int cursor = pointer.isWindowUnderMouse(peer.window) ? hints.getCursor() : Cursor.DEFAULT_CURSOR;
            WindowState state = peer.describe(cursor, hints.isEditing());
            states.add(state);
            // Pictures beyond the limit could exhaust the heap before the limit is reported.
            if (countPixels(states) <= Limits.PIXELS_MAX) {
                WindowPicture picture = findPicture(state);
                picture.capture(peer);
                captured.put(peer.id, picture);
            }
        }
        windows = states;
        pictures = captured;
    }

    private WindowPicture findPicture(WindowState window) {
        WindowPicture picture = pictures.get(window.id());
        Dimension size = window.bounds().getSize();
        return picture != null && picture.hasSize(size) ? picture : new WindowPicture(size);
    }

    private static long countPixels(List<WindowState> states) {
        long pixels = 0;
        for (WindowState state : states) {
            pixels += state.bounds().width * state.bounds().height;
        }
        return pixels;
    }

    private boolean checkWindowLimits() {
        return checkLimit(windows.size(), Limits.WINDOWS_MAX, "windows")
                && checkLimit(countPixels(windows), Limits.PIXELS_MAX, "pixels");
    }

    /** Returns whether an amount is allowed. If not, the worker is told, and gets no further frame. */
    private boolean checkLimit(long amount, int limit, String unit) {
        if (amount > limit) {
            writer.writeLimit("the program shows " + amount + " " + unit + " at once; the limit is " + limit);
            ended = true;
        }
        return amount <= limit;
    }
}
