package javacluster.sound;

import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioInputStream;
import javax.sound.sampled.AudioSystem;
import javax.sound.sampled.Clip;
import javax.sound.sampled.DataLine;
import javax.sound.sampled.Line;
import javax.sound.sampled.LineListener;

/** A clip that knows only its length. As in the JDK, its reported position keeps growing while it loops. */
final class SilentClip extends SilentDataLine implements Clip {
    private static final long ENDLESS = Long.MAX_VALUE;

    private volatile int length;
    /** The next frame to play. */
    private long cursor;
    private int loopStart;
    /** The first frame after the loop. */
    private int loopEnd;
    private long loopsLeft;
    private Dispatcher.Task endTimer;

    SilentClip(DataLine.Info info, Line.Info wanted) {
        super(info, wanted);
    }

    private boolean willLoop() {
        return loopsLeft > 0 && cursor <= loopEnd && loopStart < loopEnd;
    }

    @Override
    long countPending() {
        if (!willLoop()) {
            return length - cursor;
        }
        return loopsLeft == ENDLESS ? ENDLESS : length - cursor + loopsLeft * (loopEnd - loopStart);
    }

    @Override
    void consume(long frames) {
        boolean wraps = willLoop() && cursor + frames >= loopEnd;
        cursor += frames;
        if (wraps) {
            long loops = Math.min((cursor - loopStart) / (loopEnd - loopStart), loopsLeft);
            cursor -= loops * (loopEnd - loopStart);
            if (loopsLeft != ENDLESS) {
                loopsLeft -= loops;
            }
        }
    }

    @Override
    void onExhausted() {
        setRunning(false);
    }

    /** Arranges the {@code STOP} event, if it has a listener. Without a timer, a window with background music can be idle. */
    private void scheduleEnd() {
        synchronized (lock) {
            if (endTimer != null) {
                Dispatcher.cancel(endTimer);
            }
            if (isRunning() && hasListeners() && countPending() != ENDLESS) {
                endTimer = Dispatcher.schedule(this::scheduleEnd, toNanos(countPending()));
            }
            Clock.signal();
        }
    }

    private void applyChange(Runnable change) {
        synchronized (lock) {
            advance();
            change.run();
            scheduleEnd();
        }
    }

    @Override
    public void addLineListener(LineListener listener) {
        applyChange(() -> super.addLineListener(listener));
    }

    @Override
    public void open() {
        if (!isOpen()) {
            throw new IllegalArgumentException("A clip is opened with its samples: use open(AudioInputStream)");
        }
    }

    @Override
    public void open(AudioInputStream stream) throws IOException {
        checkFormat(stream.getFormat());
        load(stream.getFormat(), stream.transferTo(OutputStream.nullOutputStream()));
    }

    @Override
    public void open(AudioFormat format, byte[] samples, int offset, int bytes) {
        checkFormat(format);
        Objects.checkFromIndexSize(offset, bytes, samples.length);
        load(format, bytes);
    }

    private void load(AudioFormat format, long bytes) {
        synchronized (lock) {
            if (isOpen()) {
                throw new IllegalStateException("Clip is already open with format " + getFormat());
            }
            length = Math.toIntExact(bytes / format.getFrameSize());
            cursor = 0;
            loopStart = 0;
            loopEnd = length;
            loopsLeft = 0;
            openWith(format, AudioSystem.NOT_SPECIFIED);
        }
    }

    @Override
    public void start() {
        applyChange(() -> setRunning(isOpen() && countPending() > 0));
    }

    @Override
    public void loop(int count) {
        applyChange(() -> {
            loopsLeft = count == LOOP_CONTINUOUSLY ? ENDLESS : count;
            start();
        });
    }

    @Override
    public void stop() {
        applyChange(() -> {
            loopsLeft = 0;
            setRunning(false);
        });
    }

    @Override
    public void setFramePosition(int frames) {
        applyChange(() -> {
            cursor = Math.max(Math.min(frames, length), 0);
            setPosition(cursor);
        });
    }

    @Override
    public void setMicrosecondPosition(long micros) {
        setFramePosition((int) Math.min(toFrames(micros), length));
    }

    @Override
    public void setLoopPoints(int first, int last) {
        int end = last == -1 ? length : last + 1;
        if (first < 0 || first >= end || end > length) {
            throw new IllegalArgumentException("Invalid loop from " + first + " to " + last + " in " + length + " frames");
        }
        applyChange(() -> {
            loopStart = first;
            loopEnd = end;
        });
    }

    @Override
    public int getFrameLength() {
        return isOpen() ? length : 0;
    }

    @Override
    public long getMicrosecondLength() {
        return toMicros(getFrameLength());
    }

    @Override
    public int available() {
        return isOpen() ? getBufferSize() : 0;
    }

    @Override
    public void flush() { }
}
