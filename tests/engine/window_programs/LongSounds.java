import java.util.concurrent.*;
import javax.sound.midi.*;
import javax.sound.sampled.*;

/** Plays two minutes of sound, and waits for it in the way that its argument names. */
public class LongSounds {
    static final AudioFormat FORMAT = new AudioFormat(8000, 8, 1, true, false);
    static final byte[] SAMPLES = new byte[120 * 8000];
    static final long START = System.nanoTime();

    public static void main(String[] args) throws Exception {
        switch (args[0]) {
            case "write" -> {
                write();
                printMinutes();
            }
            case "sleep" -> {
                Clip clip = startClip();
                TimeUnit.MINUTES.sleep(1);
                System.out.println(clip.isRunning());
                Thread.sleep(clip.getMicrosecondLength() / 1000);
                System.out.println(clip.isRunning());
            }
            case "poll" -> {
                Clip clip = startClip();
                while (!clip.isRunning()) Thread.sleep(10);
                while (clip.isRunning()) Thread.sleep(10);
                System.out.println(clip.isActive());
            }
            case "spin" -> {
                Clip clip = startClip();
                while (clip.isRunning()) { }
                System.out.println(clip.isActive());
            }
            case "listener" -> {
                var end = new CompletableFuture<LineEvent>();
                startClip().addLineListener(end::complete);
                System.out.println(end.get().getType());
            }
            case "timeout" -> {
                var end = new CountDownLatch(1);
                startClip().addLineListener(event -> end.countDown());
                System.out.println(end.await(5, TimeUnit.MINUTES));
            }
            case "notes" -> {
                Synthesizer synthesizer = MidiSystem.getSynthesizer();
                synthesizer.open();
                for (int note = 0; note < 120; note++) {
                    synthesizer.getChannels()[0].noteOn(note, 90);
                    Thread.sleep(1000);
                }
                printMinutes();
            }
            case "threads" -> {
                new Thread() {
                    public void run() {
                        try {
                            sleep(60_000);
                            System.out.println("early");
                        } catch (InterruptedException e) { }
                    }
                }.start();
                write();
                System.out.println("late");
            }
            case "unawaited" -> startClip().addLineListener(System.out::println);
            case "endless-thread" -> new Thread(() -> {
                try {
                    while (true) write();
                } catch (Exception e) { }
            }).start();
            case "tune" -> {
                Sequencer sequencer = startTune();
                while (sequencer.isRunning()) Thread.sleep(100);
                printMinutes();
            }
            case "open-sequencer" -> startTune().addMetaEventListener(message -> System.out.println(message.getType()));
            case "endless-tune" -> {
                Sequencer sequencer = startTune();
                sequencer.setLoopCount(Sequencer.LOOP_CONTINUOUSLY);
                Thread.sleep(200_000);
                System.out.println(sequencer.isRunning());
            }
        }
    }

    static void printMinutes() {
        System.out.println("minutes: " + TimeUnit.NANOSECONDS.toMinutes(System.nanoTime() - START));
    }

    static void write() throws Exception {
        try (var line = AudioSystem.getSourceDataLine(FORMAT)) {
            line.open(FORMAT);
            line.start();
            line.write(SAMPLES, 0, SAMPLES.length);
            line.drain();
        }
    }

    static Clip startClip() throws Exception {
        Clip clip = AudioSystem.getClip();
        clip.open(FORMAT, SAMPLES, 0, SAMPLES.length);
        clip.start();
        return clip;
    }

    static Sequencer startTune() throws Exception {
        var sequence = new Sequence(Sequence.PPQ, 8);
        Track track = sequence.createTrack();
        for (int tick = 0; tick <= 240 * 8; tick++) {
            track.add(new MidiEvent(new ShortMessage(ShortMessage.NOTE_ON, 60, 90), tick));
        }
        Sequencer sequencer = MidiSystem.getSequencer();
        sequencer.open();
        sequencer.setSequence(sequence);
        sequencer.start();
        return sequencer;
    }
}
