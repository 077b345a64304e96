package javacluster.sound;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import javax.sound.midi.InvalidMidiDataException;
import javax.sound.midi.MetaMessage;
import javax.sound.midi.MidiEvent;
import javax.sound.midi.MidiMessage;
import javax.sound.midi.Sequence;
import javax.sound.midi.ShortMessage;
import javax.sound.midi.Track;

/** The messages and tempos of a sequence, by tick. A tempo is the microseconds of a quarter note. */
final class Score {
    private static final int END_OF_TRACK = 0x2F;
    private static final int SET_TEMPO = 0x51;
    private static final int TEMPO_BYTES = 3;
    private static final int DEFAULT_TEMPO = 500_000;
    private static final double MICROS_PER_SECOND = 1e6;

    final Sequence sequence;
    final NavigableMap<Long, List<Cue>> cues = new TreeMap<>();
    final NavigableMap<Long, Integer> tempos = new TreeMap<>(Map.of(0L, DEFAULT_TEMPO));
    /** The ticks with a message that is no note. */
    final NavigableSet<Long> changes = new TreeSet<>();

    record Cue(int track, MidiMessage message) { }

    Score(Sequence sequence) {
        this.sequence = sequence;
        Track[] tracks = sequence.getTracks();
        for (int track = 0; track < tracks.length; track++) {
            for (int index = 0; index < tracks[track].size(); index++) {
                add(track, tracks[track].get(index));
            }
        }
    }

    static MetaMessage createEnd() {
        try {
            return new MetaMessage(END_OF_TRACK, new byte[0], 0);
        } catch (InvalidMidiDataException impossible) {
            throw new AssertionError(impossible);
        }
    }

    private void add(int track, MidiEvent event) {
        if (event.getMessage() instanceof MetaMessage meta) {
            if (meta.getType() == END_OF_TRACK) {
                return;
            }
            if (meta.getType() == SET_TEMPO && track == 0 && meta.getData().length == TEMPO_BYTES) {
                tempos.put(event.getTick(), new BigInteger(1, meta.getData()).intValue());
            }
        }
        int command = event.getMessage() instanceof ShortMessage message ? message.getCommand() : 0;
        if (command != ShortMessage.NOTE_ON && command != ShortMessage.NOTE_OFF) {
            changes.add(event.getTick());
        }
        cues.computeIfAbsent(event.getTick(), tick -> new ArrayList<>()).add(new Cue(track, event.getMessage()));
    }

    double getTickMicros(double tempo) {
        float division = sequence.getDivisionType();
        return (division == Sequence.PPQ ? tempo : MICROS_PER_SECOND / division) / sequence.getResolution();
    }

    long toMicros(long tick) {
        double micros = 0;
        long end = tick;
        for (Map.Entry<Long, Integer> tempo : tempos.headMap(tick, false).descendingMap().entrySet()) {
            micros += (end - tempo.getKey()) * getTickMicros(tempo.getValue());
            end = tempo.getKey();
        }
        return Math.round(micros);
    }

    long toTick(long micros) {
        long start = tempos.lastKey();
        while (start > 0 && toMicros(start) > micros) {
            start = tempos.lowerKey(start);
        }
        return start + (long) ((micros - toMicros(start)) / getTickMicros(tempos.get(start)));
    }
}
