package javacluster.sound;

import javax.sound.midi.MidiDevice;
import javax.sound.midi.spi.MidiDeviceProvider;

/** Offers the silent synthesizer to {@code MidiSystem}, which prefers the class path's providers to its own. */
public final class SilentMidiProvider extends MidiDeviceProvider {
    @Override
    public MidiDevice.Info[] getDeviceInfo() {
        return new MidiDevice.Info[] {SilentSynthesizer.INFO};
    }

    @Override
    public MidiDevice getDevice(MidiDevice.Info info) {
        if (!isDeviceSupported(info)) {
            throw new IllegalArgumentException("Unknown MIDI device: " + info);
        }
        return new SilentSynthesizer();
    }
}
