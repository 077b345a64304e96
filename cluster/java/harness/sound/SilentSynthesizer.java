package javacluster.sound;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.TimeUnit;
import javax.sound.midi.Instrument;
import javax.sound.midi.MidiChannel;
import javax.sound.midi.MidiDevice;
import javax.sound.midi.MidiDeviceReceiver;
import javax.sound.midi.MidiMessage;
import javax.sound.midi.MidiUnavailableException;
import javax.sound.midi.Patch;
import javax.sound.midi.Receiver;
import javax.sound.midi.ShortMessage;
import javax.sound.midi.Soundbank;
import javax.sound.midi.Synthesizer;
import javax.sound.midi.Transmitter;
import javax.sound.midi.VoiceStatus;

/**
 * A synthesizer that only remembers its instruments and the state of its channels.
 *
 * <p>The JDK's own would spend the program's CPU time on a sound bank and on samples, and write files and warnings.
 */
final class SilentSynthesizer implements Synthesizer {
    static final Info INFO = new Info("Silent synthesizer", "javacluster", "Plays no sound", "1") { };

    private static final int CHANNELS = 16;
    private static final int VOICES = 64;
    private static final Soundbank DEFAULT_BANK = new GeneralMidiBank();

    private final SilentChannel[] channels = new SilentChannel[CHANNELS];
    private final List<Receiver> receivers = new CopyOnWriteArrayList<>();
    private final Set<Instrument> loaded = new CopyOnWriteArraySet<>();
    private volatile boolean open;
    private volatile long openedNanos;

    SilentSynthesizer() {
        Arrays.setAll(channels, number -> new SilentChannel());
    }

    @Override
    public Info getDeviceInfo() {
        return INFO;
    }

    @Override
    public void open() {
        if (!open) {
            openedNanos = Clock.now();
            open = true;
            loadAllInstruments(DEFAULT_BANK);
        }
    }

    @Override
    public void close() {
        open = false;
        loaded.clear();
        receivers.clear();
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public long getMicrosecondPosition() {
        return open ? TimeUnit.NANOSECONDS.toMicros(Clock.now() - openedNanos) : 0;
    }

    @Override
    public int getMaxReceivers() {
        return -1;
    }

    @Override
    public Receiver getReceiver() {
        Receiver receiver = new ChannelReceiver();
        receivers.add(receiver);
        return receiver;
    }

    @Override
    public List<Receiver> getReceivers() {
        return List.copyOf(receivers);
    }

    @Override
    public int getMaxTransmitters() {
        return 0;
    }

    @Override
    public Transmitter getTransmitter() throws MidiUnavailableException {
        throw new MidiUnavailableException("A synthesizer has no transmitter");
    }

    @Override
    public List<Transmitter> getTransmitters() {
        return List.of();
    }

    @Override
    public int getMaxPolyphony() {
        return VOICES;
    }

    @Override
    public long getLatency() {
        return 0;
    }

    @Override
    public MidiChannel[] getChannels() {
        return Arrays.copyOf(channels, CHANNELS, MidiChannel[].class);
    }

    /** Returns no voices, as the interface specifies for a synthesizer that does not report them. */
    @Override
    public VoiceStatus[] getVoiceStatus() {
        return new VoiceStatus[0];
    }

    @Override
    public Soundbank getDefaultSoundbank() {
        return DEFAULT_BANK;
    }

    @Override
    public boolean isSoundbankSupported(Soundbank bank) {
        return true;
    }

    @Override
    public Instrument[] getAvailableInstruments() {
        return DEFAULT_BANK.getInstruments();
    }

    @Override
    public Instrument[] getLoadedInstruments() {
        return loaded.toArray(new Instrument[0]);
    }

    @Override
    public boolean loadInstrument(Instrument instrument) {
        return load(List.of(instrument));
    }

    @Override
    public boolean loadInstruments(Soundbank bank, Patch[] patches) {
        return load(select(bank, patches));
    }

    @Override
    public boolean loadAllInstruments(Soundbank bank) {
        return load(List.of(bank.getInstruments()));
    }

    @Override
    public void unloadInstrument(Instrument instrument) {
        loaded.remove(instrument);
    }

    @Override
    public void unloadInstruments(Soundbank bank, Patch[] patches) {
        loaded.removeAll(select(bank, patches));
    }

    @Override
    public void unloadAllInstruments(Soundbank bank) {
        loaded.removeAll(List.of(bank.getInstruments()));
    }

    @Override
    public boolean remapInstrument(Instrument from, Instrument to) {
        unloadInstrument(from);
        return loadInstrument(to);
    }

    private boolean load(List<Instrument> instruments) {
        if (open) {
            loaded.addAll(instruments);
        }
        return open;
    }

    private static List<Instrument> select(Soundbank bank, Patch[] patches) {
        return Arrays.stream(patches).map(bank::getInstrument).filter(Objects::nonNull).toList();
    }

    final class ChannelReceiver implements MidiDeviceReceiver {
        @Override
        public void send(MidiMessage message, long timeMicros) {
            if (!receivers.contains(this)) {
                throw new IllegalStateException("The receiver is closed");
            }
            apply(message);
        }

        void apply(MidiMessage message) {
            if (message instanceof ShortMessage command) {
                channels[command.getChannel()].apply(command);
            }
        }

        @Override
        public void close() {
            receivers.remove(this);
        }

        @Override
        public MidiDevice getMidiDevice() {
            return SilentSynthesizer.this;
        }
    }
}
