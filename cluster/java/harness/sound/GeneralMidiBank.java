package javacluster.sound;

import java.util.Arrays;
import java.util.List;
import javax.sound.midi.Instrument;
import javax.sound.midi.Patch;
import javax.sound.midi.Soundbank;
import javax.sound.midi.SoundbankResource;

/** The 128 programs of General MIDI, without samples. Each is named after its family, as in "Piano 1". */
final class GeneralMidiBank implements Soundbank {
    private static final int FAMILY_SIZE = 8;
    private static final List<String> FAMILIES = List.of(
            "Piano", "Chromatic Percussion", "Organ", "Guitar", "Bass", "Strings", "Ensemble", "Brass", "Reed", "Pipe",
            "Synth Lead", "Synth Pad", "Synth Effect", "Ethnic", "Percussive", "Sound Effect");

    private final Instrument[] instruments = new Instrument[FAMILIES.size() * FAMILY_SIZE];

    GeneralMidiBank() {
        Arrays.setAll(instruments, this::createInstrument);
    }

    private Instrument createInstrument(int program) {
        String name = FAMILIES.get(program / FAMILY_SIZE) + " " + (program % FAMILY_SIZE + 1);
        return new Instrument(this, new Patch(0, program), name, null) {
            @Override
            public Object getData() {
                return null;
            }

            @Override
            public String toString() {
                return "Instrument: " + getName() + " bank #0 preset #" + program;
            }
        };
    }

    @Override
    public Instrument[] getInstruments() {
        return instruments.clone();
    }

    @Override
    public Instrument getInstrument(Patch patch) {
        int program = patch.getProgram();
        return patch.getBank() == 0 && program >= 0 && program < instruments.length ? instruments[program] : null;
    }

    @Override
    public SoundbankResource[] getResources() {
        return new SoundbankResource[0];
    }

    @Override
    public String getName() {
        return "General MIDI";
    }

    @Override
    public String getDescription() {
        return "Instruments without samples";
    }

    @Override
    public String getVendor() {
        return SilentSynthesizer.INFO.getVendor();
    }

    @Override
    public String getVersion() {
        return SilentSynthesizer.INFO.getVersion();
    }
}
