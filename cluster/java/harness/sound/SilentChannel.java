package javacluster.sound;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import javax.sound.midi.MidiChannel;
import javax.sound.midi.ShortMessage;

/** A MIDI channel that remembers its settings, and drops its notes. */
final class SilentChannel implements MidiChannel {
    private static final int DATA_VALUES = 128;
    private static final int NO_BEND = 8192;
    private static final int BANK_HIGH = 0;
    private static final int VOLUME = 7;
    private static final int BALANCE = 8;
    private static final int PAN = 10;
    private static final int EXPRESSION = 11;
    private static final int BANK_LOW = 32;
    private static final Map<Integer, Integer> DEFAULTS = Map.of(VOLUME, 100, BALANCE, 64, PAN, 64, EXPRESSION, 127);
    private static final Set<Integer> KEPT_AT_RESET = Set.of(BANK_HIGH, BANK_LOW, VOLUME, BALANCE, PAN, EXPRESSION);

    private final Map<Integer, Integer> controllers = new ConcurrentHashMap<>(DEFAULTS);
    private final Map<Integer, Integer> notePressures = new ConcurrentHashMap<>();
    private volatile int program;
    private volatile int pressure;
    private volatile int bend = NO_BEND;
    private volatile boolean mono;
    private volatile boolean mute;
    private volatile boolean solo;

    void apply(ShortMessage message) {
        switch (message.getCommand()) {
            case ShortMessage.CONTROL_CHANGE -> controlChange(message.getData1(), message.getData2());
            case ShortMessage.PROGRAM_CHANGE -> programChange(message.getData1());
            case ShortMessage.POLY_PRESSURE -> setPolyPressure(message.getData1(), message.getData2());
            case ShortMessage.CHANNEL_PRESSURE -> setChannelPressure(message.getData1());
            case ShortMessage.PITCH_BEND -> setPitchBend(message.getData1() + message.getData2() * DATA_VALUES);
            default -> { }
        }
    }

    private static int clamp(int value) {
        return Math.max(Math.min(value, DATA_VALUES - 1), 0);
    }

    @Override
    public void controlChange(int controller, int value) {
        controllers.put(controller, clamp(value));
    }

    @Override
    public int getController(int controller) {
        return controllers.getOrDefault(controller, 0);
    }

    @Override
    public void resetAllControllers() {
        controllers.keySet().retainAll(KEPT_AT_RESET);
        notePressures.clear();
        pressure = 0;
        bend = NO_BEND;
    }

    @Override
    public void programChange(int number) {
        program = clamp(number);
    }

    @Override
    public void programChange(int bank, int number) {
        controlChange(BANK_HIGH, bank / DATA_VALUES);
        controlChange(BANK_LOW, bank % DATA_VALUES);
        programChange(number);
    }

    @Override
    public int getProgram() {
        return program;
    }

    @Override
    public void setPolyPressure(int note, int value) {
        notePressures.put(note, clamp(value));
    }

    @Override
    public int getPolyPressure(int note) {
        return notePressures.getOrDefault(note, 0);
    }

    @Override
    public void setChannelPressure(int value) {
        pressure = clamp(value);
    }

    @Override
    public int getChannelPressure() {
        return pressure;
    }

    @Override
    public void setPitchBend(int value) {
        bend = value;
    }

    @Override
    public int getPitchBend() {
        return bend;
    }

    @Override
    public void setMono(boolean on) {
        mono = on;
    }

    @Override
    public boolean getMono() {
        return mono;
    }

    @Override
    public void setMute(boolean on) {
        mute = on;
    }

    @Override
    public boolean getMute() {
        return mute;
    }

    @Override
    public void setSolo(boolean on) {
        solo = on;
    }

    @Override
    public boolean getSolo() {
        return solo;
    }

    @Override
    public void setOmni(boolean on) { }

    @Override
    public boolean getOmni() {
        return false;
    }

    @Override
    public boolean localControl(boolean on) {
        return false;
    }

    @Override
    public void noteOn(int note, int velocity) { }

    @Override
    public void noteOff(int note, int velocity) { }

    @Override
    public void noteOff(int note) { }

    @Override
    public void allNotesOff() { }

    @Override
    public void allSoundOff() { }
}
