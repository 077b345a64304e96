package javacluster.sound;

import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioSystem;
import javax.sound.sampled.Control;
import javax.sound.sampled.DataLine;
import javax.sound.sampled.Line;
import javax.sound.sampled.LineEvent;

/** A line whose position follows the clock. No sample is stored or mixed. */
abstract class SilentDataLine extends SilentLine implements DataLine {
    private static final AudioFormat DEFAULT_FORMAT = new AudioFormat(44100, 16, 2, true, false);
    private static final double NANOS_PER_SECOND = 1e9;
    private static final double MICROS_PER_SECOND = 1e6;

    final Object lock = Clock.LOCK;

    private final DataLine.Info info;
    private final Control[] controls = Controls.create();
    private volatile AudioFormat format = DEFAULT_FORMAT;
    private volatile int bufferBytes = AudioSystem.NOT_SPECIFIED;
    private boolean running;
    private long position;
    private long startNanos;
    private long framesSinceStart;

    SilentDataLine(DataLine.Info info, Line.Info wanted) {
        this.info = info;
        if (wanted instanceof DataLine.Info details) {
            bufferBytes = details.getMaxBufferSize();
            for (AudioFormat candidate : details.getFormats()) {
                if (isComplete(candidate)) {
                    format = candidate;
                }
            }
        }
    }

    /** Returns the frames that are still to be played. */
    abstract long countPending();

    /** Plays some of the pending frames. */
    abstract void consume(long frames);

    /** Called whenever a running line has no pending frame. */
    abstract void onExhausted();

    private static boolean isComplete(AudioFormat candidate) {
        return candidate.getFrameRate() > 0 && candidate.getFrameSize() > 0;
    }

    final void checkFormat(AudioFormat wanted) {
        if (!isComplete(wanted) || !info.isFormatSupported(wanted)) {
            throw new IllegalArgumentException("Unsupported format: " + wanted);
        }
    }

    final void openWith(AudioFormat wanted, int wantedBytes) {
        format = wanted;
        if (wantedBytes > 0) {
            bufferBytes = wantedBytes;
        }
        position = 0;
        setOpen(true, position);
    }

    /** Plays the frames whose time has passed. Each method calls this before it uses the state. */
    final void advance() {
        if (!running) {
            return;
        }
        Clock.poll();
        long due = (long) ((Clock.now() - startNanos) / NANOS_PER_SECOND * format.getFrameRate());
        long played = Math.min(due - framesSinceStart, countPending());
        framesSinceStart = due;
        position += played;
        consume(played);
        if (countPending() == 0) {
            onExhausted();
        }
    }

    final void setRunning(boolean wanted) {
        if (running != wanted) {
            running = wanted;
            startNanos = Clock.now();
            framesSinceStart = 0;
            post(wanted ? LineEvent.Type.START : LineEvent.Type.STOP, position);
            Clock.signal();
        }
    }

    final void setPosition(long frames) {
        position = frames;
    }

    final long toNanos(long frames) {
        return (long) Math.ceil(frames * NANOS_PER_SECOND / format.getFrameRate());
    }

    final long toMicros(long frames) {
        return (long) (frames * MICROS_PER_SECOND / format.getFrameRate());
    }

    final long toFrames(long micros) {
        return (long) (micros * (double) format.getFrameRate() / MICROS_PER_SECOND);
    }

    /** Waits for the duration of some frames, or for a change. */
    final void await(long frames) {
        try {
            Clock.await(Clock.after(toNanos(frames)));
        } catch (InterruptedException ignored) {
            // The JDK's lines swallow an interrupt too.
        }
    }

    @Override
    public void drain() {
        synchronized (lock) {
            while (isRunning() && countPending() > 0) {
                await(countPending());
            }
        }
    }

    @Override
    public void close() {
        synchronized (lock) {
            stop();
            flush();
            setOpen(false, position);
        }
    }

    @Override
    public boolean isRunning() {
        synchronized (lock) {
            advance();
            return running;
        }
    }

    @Override
    public boolean isActive() {
        return isRunning();
    }

    @Override
    public long getLongFramePosition() {
        synchronized (lock) {
            advance();
            return position;
        }
    }

    @Override
    public int getFramePosition() {
        return (int) getLongFramePosition();
    }

    @Override
    public long getMicrosecondPosition() {
        return toMicros(getLongFramePosition());
    }

    /** Returns the size in whole frames; half a second, unless the program has chosen one. */
    @Override
    public int getBufferSize() {
        int frames = bufferBytes > 0 ? bufferBytes / format.getFrameSize() : (int) (format.getFrameRate() / 2);
        return Math.max(frames, 1) * format.getFrameSize();
    }

    @Override
    public AudioFormat getFormat() {
        return format;
    }

    @Override
    public Line.Info getLineInfo() {
        return info;
    }

    @Override
    public Control[] getControls() {
        return controls.clone();
    }

    @Override
    public float getLevel() {
        return AudioSystem.NOT_SPECIFIED;
    }
}
