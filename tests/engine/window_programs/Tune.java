import java.util.concurrent.*;
import javax.sound.midi.*;

/** Prints what a sequencer reports, apart from anything that depends on the host's speed. */
public class Tune {
    public static void main(String[] args) throws Exception {
        var sequence = new Sequence(Sequence.PPQ, 100);
        for (int number = 0; number < 2; number++) {
            Track track = sequence.createTrack();
            for (int tick = 5; tick < 30; tick += 5) {
                track.add(new MidiEvent(new ShortMessage(ShortMessage.CONTROL_CHANGE, tick % 2, tick + number), tick));
            }
            track.add(new MidiEvent(new ShortMessage(ShortMessage.NOTE_OFF, 60, 0), 40));
        }
        sequence.getTracks()[0].add(new MidiEvent(new MetaMessage(0x51, new byte[] {3, 13, 64}, 3), 12));
        Sequencer sequencer = MidiSystem.getSequencer();
        sequencer.open();
        sequencer.setSequence(sequence);
        report(sequencer);
        sequencer.setMicrosecondPosition(80_000);
        report(sequencer);
        sequencer.setTickPosition(0);
        sequencer.setTempoInBPM(240);
        sequencer.setTrackMute(1, true);
        sequencer.setLoopCount(1);
        report(sequencer);
        var end = new CountDownLatch(1);
        sequencer.addControllerEventListener(change -> System.out.println(change.getData2()), new int[] {1});
        sequencer.addMetaEventListener(message -> {
            System.out.println("meta " + message.getType());
            if (message.getType() == 47) end.countDown();
        });
        sequencer.start();
        end.await();
        report(sequencer);
        sequencer.setSequence((Sequence) null);
        report(sequencer);
        sequencer.close();
        System.out.println(sequencer.isOpen());

        try (Sequencer recorder = MidiSystem.getSequencer()) {
            recorder.open();
            recorder.setSequence(sequence);
            Track track = sequence.createTrack();
            recorder.recordEnable(track, -1);
            recorder.startRecording();
            recorder.getReceiver().send(new ShortMessage(ShortMessage.NOTE_ON, 60, 90), 0);
            System.out.println(track.size());
        }
    }

    static void report(Sequencer sequencer) {
        System.out.println(sequencer.isRunning() + " " + sequencer.getTickPosition() + " " + sequencer.getMicrosecondPosition()
                + " " + sequencer.getTempoInBPM());
    }
}
