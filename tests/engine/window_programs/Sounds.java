import java.io.*;
import java.util.concurrent.*;
import javax.sound.midi.*;
import javax.sound.sampled.*;

/** Uses each sound device, and prints what it observes. Times have only lower bounds, which hold on a busy host. */
public class Sounds {
    static final AudioFormat FORMAT = new AudioFormat(8000, 16, 1, true, false);
    static final BlockingQueue<LineEvent> EVENTS = new LinkedBlockingQueue<>();

    public static void main(String[] args) throws Exception {
        say("files", String.join(" ", new File(".").list()));
        playClip();
        loopClip();
        writeLine();
        playMidi();
        for (int shot = 0; shot < 1000; shot++) {
            openClip(800).loop(Clip.LOOP_CONTINUOUSLY);
        }
        say("microphone", AudioSystem.isLineSupported(new DataLine.Info(TargetDataLine.class, FORMAT)));
    }

    static void say(String subject, Object value) {
        System.out.println(subject + ": " + value);
    }

    static String takeEvents(int count) throws Exception {
        var text = new java.util.StringJoiner(", ");
        for (int i = 0; i < count; i++) {
            LineEvent event = EVENTS.take();
            text.add(event.getType() + " " + event.getFramePosition());
        }
        return text.toString();
    }

    static Clip openClip(int frames) throws Exception {
        Clip clip = AudioSystem.getClip();
        clip.open(new AudioInputStream(new ByteArrayInputStream(new byte[2 * frames]), FORMAT, frames));
        return clip;
    }

    static void playClip() throws Exception {
        Clip clip = openClip(800);
        clip.addLineListener(EVENTS::add);
        long start = System.nanoTime();
        clip.start();
        say("clip", takeEvents(2));
        say("clip takes its time", System.nanoTime() - start >= 100_000_000);
        say("length", clip.getMicrosecondLength());
        var gain = (FloatControl) clip.getControl(FloatControl.Type.MASTER_GAIN);
        gain.setValue((float) Math.log10(0));
        say("lowest gain", gain.getValue());
        clip.addLineListener(event -> {
            if (event.getType() == LineEvent.Type.STOP) {
                clip.close();
            }
        });
        clip.setMicrosecondPosition(75_000);
        clip.start();
        say("rewound clip that its listener closes", takeEvents(3));
    }

    static void loopClip() throws Exception {
        Clip clip = openClip(80);
        clip.setLoopPoints(10, 29);
        clip.loop(3);
        clip.drain();
        say("position after three loops", clip.getFramePosition());
        clip.setFramePosition(0);
        clip.loop(Clip.LOOP_CONTINUOUSLY);
        Thread.sleep(30);
        say("endless loop runs", clip.isRunning());
        clip.stop();
        int position = clip.getFramePosition();
        Thread.sleep(10);
        say("frames after stop", clip.getFramePosition() - position);
    }

    static void writeLine() throws Exception {
        try (var line = AudioSystem.getSourceDataLine(FORMAT)) {
            line.addLineListener(EVENTS::add);
            line.open(FORMAT, 400);
            say("bytes that a stopped line takes", line.write(new byte[1600], 0, 1600));
            long start = System.nanoTime();
            line.start();
            line.write(new byte[1600], 0, 1600);
            say("write blocks", System.nanoTime() - start >= 100_000_000);
            line.drain();
        }
        say("line", takeEvents(4));
    }

    static void playMidi() throws Exception {
        var sequence = new Sequence(Sequence.PPQ, 100);
        sequence.createTrack().add(new MidiEvent(new ShortMessage(ShortMessage.PROGRAM_CHANGE, 2, 40, 0), 10));
        try (var synthesizer = MidiSystem.getSynthesizer(); var sequencer = MidiSystem.getSequencer()) {
            synthesizer.open();
            sequencer.open();
            sequencer.getTransmitter().setReceiver(synthesizer.getReceiver());
            var end = new CompletableFuture<Integer>();
            sequencer.addMetaEventListener(message -> end.complete(message.getType()));
            sequencer.setSequence(sequence);
            sequencer.start();
            say("end of track", end.get());
            say("program", synthesizer.getChannels()[2].getProgram());
            say("instruments", synthesizer.getLoadedInstruments().length);
        }
        MidiSystem.getReceiver().send(new ShortMessage(ShortMessage.NOTE_ON, 60, 90), -1);
    }
}
