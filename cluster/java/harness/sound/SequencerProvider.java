package javacluster.sound;

import java.lang.reflect.Proxy;
import javax.sound.midi.MidiDevice;
import javax.sound.midi.MidiSystem;
import javax.sound.midi.MidiUnavailableException;
import javax.sound.midi.Sequencer;
import javax.sound.midi.spi.MidiDeviceProvider;

/** Offers tests a sequencer that follows the skipping clock. The JDK's takes real time, and keeps a program alive. */
public final class SequencerProvider extends MidiDeviceProvider {
    private static final MidiDevice.Info INFO = new MidiDevice.Info("Test sequencer", "javacluster", "Takes no time", "1") { };

    static {
        Clock.startSkipping();
    }

    @Override
    public MidiDevice.Info[] getDeviceInfo() {
        return new MidiDevice.Info[] {INFO};
    }

    @Override
    public MidiDevice getDevice(MidiDevice.Info info) {
        if (!isDeviceSupported(info)) {
            throw new IllegalArgumentException("Unknown MIDI device: " + info);
        }
        Class<?>[] interfaces = {Sequencer.class};
        return (Sequencer) Proxy.newProxyInstance(getClass().getClassLoader(), interfaces, new SequencerCalls(createOriginal()));
    }

    private static Sequencer createOriginal() {
        try {
            for (MidiDevice.Info info : MidiSystem.getMidiDeviceInfo()) {
                if (info != INFO && MidiSystem.getMidiDevice(info) instanceof Sequencer sequencer) {
                    return sequencer;
                }
            }
        } catch (MidiUnavailableException error) {
            throw new IllegalStateException(error);
        }
        throw new IllegalStateException("The JDK has no sequencer");
    }
}
