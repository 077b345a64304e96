package javacluster.sound;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import javax.sound.midi.ControllerEventListener;
import javax.sound.midi.MetaEventListener;
import javax.sound.midi.MetaMessage;
import javax.sound.midi.MidiMessage;
import javax.sound.midi.Receiver;
import javax.sound.midi.Sequencer;
import javax.sound.midi.ShortMessage;
import javax.sound.midi.Transmitter;

/** The listeners and receivers of a sequencer. The dispatcher calls the program's, without the clock's lock. */
final class MidiOutput {
    private final Sequencer sequencer;
    private final Set<MetaEventListener> metaListeners = new LinkedHashSet<>();
    private final Map<ControllerEventListener, int[]> controllers = new LinkedHashMap<>();

    MidiOutput(Sequencer sequencer) {
        this.sequencer = sequencer;
    }

    void add(MetaEventListener listener) {
        metaListeners.add(listener);
    }

    void remove(MetaEventListener listener) {
        metaListeners.remove(listener);
    }

    void setControllers(ControllerEventListener listener, int[] numbers) {
        controllers.put(listener, numbers);
    }

    boolean hasListeners() {
        return !metaListeners.isEmpty() || !controllers.isEmpty();
    }

    /** Returns whether the program has a receiver of its own, which is the only way to observe a note. */
    boolean observesNotes() {
        return sequencer.getTransmitters().stream().map(Transmitter::getReceiver)
                .anyMatch(receiver -> receiver != null && !(receiver instanceof SilentSynthesizer.ChannelReceiver));
    }

    void send(MidiMessage message) {
        if (message instanceof MetaMessage meta) {
            for (MetaEventListener listener : metaListeners) {
                Dispatcher.schedule(() -> listener.meta(meta), 0);
            }
            return;
        }
        for (Transmitter transmitter : sequencer.getTransmitters()) {
            Receiver receiver = transmitter.getReceiver();
            if (receiver instanceof SilentSynthesizer.ChannelReceiver silent) {
                silent.apply(message);
            } else if (receiver != null) {
                Dispatcher.schedule(() -> receiver.send(message, -1), 0);
            }
        }
        if (message instanceof ShortMessage change && change.getCommand() == ShortMessage.CONTROL_CHANGE) {
            controllers.forEach((listener, numbers) -> {
                if (Arrays.stream(numbers).anyMatch(number -> number == change.getData1())) {
                    Dispatcher.schedule(() -> listener.controlChange(change), 0);
                }
            });
        }
    }
}
