package javacluster.sound;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;
import javax.sound.midi.Sequence;
import javax.sound.midi.Sequencer;

/** Plays a sequence by the clock. Callers hold the clock's lock, and call {@link #advance} first. */
final class Playback {
    private static final double NANOS_PER_MICRO = 1e3;
    private static final long NO_TICK = -1;

    private final Sequencer settings;
    private final MidiOutput output;
    private Score score;
    /** Null unless it runs. */
    private Thread player;
    private double tick;
    private long tickTime;
    /** The first tick whose messages are not sent yet. */
    private long unsent;
    /** The tick at which the program has set a tempo, which overrides that of the sequence there. */
    private long ownTempoTick = NO_TICK;
    private int loops;

    Playback(Sequencer settings, MidiOutput output) {
        this.settings = settings;
        this.output = output;
    }

    void load() {
        Sequence sequence = settings.getSequence();
        boolean isNew = sequence != getSequence();
        score = new Score(sequence);
        if (isNew) {
            seek(0);
        }
    }

    void unload() {
        stop();
        score = null;
        tick = 0;
    }

    Sequence getSequence() {
        return score == null ? null : score.sequence;
    }

    void start() {
        if (score == null) {
            throw new IllegalStateException("sequence not set");
        }
        if (player == null) {
            load(); // the program may have added events
            loops = 0;
            tickTime = Clock.now();
            applyTempo();
            startPlayer();
        }
    }

    void stop() {
        player = null;
        Clock.signal();
    }

    boolean isRunning() {
        return player != null;
    }

    long getTick() {
        return (long) tick;
    }

    long getMicros() {
        if (score == null) {
            return 0;
        }
        return tick < settings.getTickLength() ? score.toMicros(getTick()) : settings.getMicrosecondLength();
    }

    void seek(long target) {
        if (score != null && target >= 0) {
            tick = target;
            unsent = target;
            applyTempo();
            Clock.signal();
        }
    }

    void seekMicros(long micros) {
        if (score != null) {
            seek(score.toTick(micros));
        }
    }

    void keepTempo() {
        ownTempoTick = getTick();
        Clock.signal();
    }

    /** Sends the messages whose time has come. */
    void advance() {
        long now = Clock.now();
        while (isRunning() && findDeadline() <= now) {
            tickTime = findDeadline();
            tick = Math.max(tick, findNextTick());
            playTick();
        }
        if (isRunning()) {
            tick += (now - tickTime) / getTickNanos();
            tickTime = now;
        }
    }

    private void playTick() {
        boolean isAtEnd = tick >= findEnd();
        boolean repeats = isAtEnd && willLoop();
        if (score.tempos.containsKey(getTick())) {
            applyTempo();
        }
        for (Score.Cue cue : score.cues.getOrDefault(getTick(), List.of())) {
            if (getTick() >= unsent && isAudible(cue.track())) {
                output.send(cue.message());
            }
        }
        unsent = getTick() + 1;
        if (repeats) {
            loops++;
            seek(settings.getLoopStartPoint());
        } else if (isAtEnd) {
            output.send(Score.createEnd());
            stop();
        }
    }

    private void applyTempo() {
        if (getTick() != ownTempoTick) {
            settings.setTempoInMPQ(score.tempos.floorEntry(getTick()).getValue());
        }
    }

    private boolean isAudible(int track) {
        boolean hasSolo = IntStream.range(0, score.sequence.getTracks().length).anyMatch(settings::getTrackSolo);
        return hasSolo ? settings.getTrackSolo(track) : !settings.getTrackMute(track);
    }

    private boolean isEndless() {
        return settings.getLoopCount() == Sequencer.LOOP_CONTINUOUSLY;
    }

    private long findLoopEnd() {
        return settings.getLoopEndPoint() == NO_TICK ? settings.getTickLength() : settings.getLoopEndPoint();
    }

    private boolean willLoop() {
        boolean hasLoop = settings.getLoopStartPoint() < findLoopEnd() && getTick() <= findLoopEnd();
        return hasLoop && (isEndless() || loops < settings.getLoopCount());
    }

    private long findEnd() {
        return willLoop() ? findLoopEnd() : settings.getTickLength();
    }

    /** Passes over the notes that nobody observes: waking for each would take seconds on a busy host. */
    private long findNextTick() {
        long first = Math.max(unsent, getTick());
        Long next = output.observesNotes() ? score.cues.ceilingKey(first) : score.changes.ceiling(first);
        return next == null ? findEnd() : Math.min(next, findEnd());
    }

    private double getTickNanos() {
        return score.getTickMicros(settings.getTempoInMPQ()) * NANOS_PER_MICRO / settings.getTempoFactor();
    }

    private long findDeadline() {
        return tickTime + (long) Math.ceil(Math.max(findNextTick() - tick, 0) * getTickNanos());
    }

    /** The program stays alive until the end of the tune, because a listener may print then, or close the sequencer. */
    private void startPlayer() {
        player = new Thread(this::play, "Java Sound Sequencer");
        player.setDaemon(false);
        player.start();
    }

    private void play() {
        try {
            synchronized (Clock.LOCK) {
                while (player == Thread.currentThread() && !isAbandoned()) {
                    Clock.await(findDeadline());
                    advance();
                }
            }
            CountDownLatch delivered = new CountDownLatch(1);
            Dispatcher.schedule(delivered::countDown, 0);
            delivered.await();
        } catch (InterruptedException interrupt) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean isAbandoned() {
        return isEndless() && !output.hasListeners() && ProgramThreads.hasMainEnded();
    }
}
