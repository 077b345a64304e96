package javacluster.sound;

import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioSystem;
import javax.sound.sampled.DataLine;
import javax.sound.sampled.Line;
import javax.sound.sampled.SourceDataLine;

/** A line that takes samples as fast as a sound card would play them. */
final class SilentSourceLine extends SilentDataLine implements SourceDataLine {
    private long bufferedFrames;
    /** Whether {@code start} was called. The line runs only once it also has samples. */
    private boolean started;
    private int flushes;

    SilentSourceLine(DataLine.Info info, Line.Info wanted) {
        super(info, wanted);
    }

    @Override
    long countPending() {
        return bufferedFrames;
    }

    @Override
    void consume(long frames) {
        bufferedFrames -= frames;
    }

    /** Keeps running, as the JDK's line does after an underrun. */
    @Override
    void onExhausted() { }

    @Override
    public void open() {
        open(getFormat());
    }

    @Override
    public void open(AudioFormat format) {
        open(format, AudioSystem.NOT_SPECIFIED);
    }

    @Override
    public void open(AudioFormat format, int bufferBytes) {
        checkFormat(format);
        synchronized (lock) {
            if (!isOpen()) {
                openWith(format, bufferBytes);
            } else if (!format.matches(getFormat())) {
                throw new IllegalStateException("Line is already open with format " + getFormat());
            }
        }
    }

    @Override
    public int write(byte[] samples, int offset, int length) {
        int frameBytes = getFormat().getFrameSize();
        if (length < 0 || length % frameBytes != 0) {
            throw new IllegalArgumentException(length + " bytes are no whole number of frames of " + frameBytes + " bytes");
        }
        if (offset < 0 || length > samples.length - offset) {
            throw new ArrayIndexOutOfBoundsException(offset < 0 ? offset : samples.length);
        }
        synchronized (lock) {
            int flushesBefore = flushes;
            int written = fillBuffer(length);
            while (started && written < length) {
                await(Math.min(length - written, getBufferSize() / 2) / frameBytes + 1);
                if (flushes != flushesBefore) {
                    break;
                }
                written += fillBuffer(length - written);
            }
            return written;
        }
    }

    private int fillBuffer(int offeredBytes) {
        int taken = Math.min(offeredBytes, available());
        bufferedFrames += taken / getFormat().getFrameSize();
        runIfReady();
        return taken;
    }

    private void runIfReady() {
        if (started && bufferedFrames > 0) {
            setRunning(true);
        }
    }

    @Override
    public int available() {
        synchronized (lock) {
            advance();
            return isOpen() ? getBufferSize() - (int) bufferedFrames * getFormat().getFrameSize() : 0;
        }
    }

    @Override
    public void start() {
        synchronized (lock) {
            started = isOpen();
            runIfReady();
        }
    }

    @Override
    public void stop() {
        synchronized (lock) {
            advance();
            started = false;
            setRunning(false);
        }
    }

    @Override
    public void flush() {
        synchronized (lock) {
            advance();
            bufferedFrames = 0;
            flushes++;
            Clock.signal();
        }
    }
}
