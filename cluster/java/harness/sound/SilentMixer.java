package javacluster.sound;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.WeakHashMap;
import javax.sound.sampled.AudioFormat;
import javax.sound.sampled.AudioSystem;
import javax.sound.sampled.Clip;
import javax.sound.sampled.Control;
import javax.sound.sampled.DataLine;
import javax.sound.sampled.Line;
import javax.sound.sampled.Mixer;
import javax.sound.sampled.SourceDataLine;

/** A sound card with any number of clips and output lines, and without a microphone. */
final class SilentMixer extends SilentLine implements Mixer {
    private static final Mixer.Info INFO = new Mixer.Info("Silent mixer", "javacluster", "Plays no sound", "1") { };
    private static final AudioFormat[] FORMATS = listFormats();
    private static final DataLine.Info CLIP = describe(Clip.class);
    private static final DataLine.Info SOURCE = describe(SourceDataLine.class);

    /** The references are weak, because games open a clip for each shot and never close it. */
    private final Set<Line> lines = Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

    private static AudioFormat[] listFormats() {
        int any = AudioSystem.NOT_SPECIFIED;
        List<AudioFormat> formats = new ArrayList<>();
        for (AudioFormat.Encoding encoding : List.of(
                AudioFormat.Encoding.PCM_SIGNED, AudioFormat.Encoding.PCM_UNSIGNED, AudioFormat.Encoding.PCM_FLOAT,
                AudioFormat.Encoding.ULAW, AudioFormat.Encoding.ALAW)) {
            formats.add(new AudioFormat(encoding, any, any, any, any, any, false));
            formats.add(new AudioFormat(encoding, any, any, any, any, any, true));
        }
        return formats.toArray(new AudioFormat[0]);
    }

    private static DataLine.Info describe(Class<?> type) {
        return new DataLine.Info(type, FORMATS, AudioSystem.NOT_SPECIFIED, AudioSystem.NOT_SPECIFIED);
    }

    @Override
    public Line getLine(Line.Info wanted) {
        if (!isLineSupported(wanted)) {
            throw new IllegalArgumentException("Line unsupported: " + wanted);
        }
        Line line = wanted.matches(SOURCE) ? new SilentSourceLine(SOURCE, wanted) : new SilentClip(CLIP, wanted);
        lines.add(line);
        return line;
    }

    @Override
    public boolean isLineSupported(Line.Info wanted) {
        return wanted.matches(SOURCE) || wanted.matches(CLIP);
    }

    @Override
    public int getMaxLines(Line.Info wanted) {
        return isLineSupported(wanted) ? AudioSystem.NOT_SPECIFIED : 0;
    }

    @Override
    public Mixer.Info getMixerInfo() {
        return INFO;
    }

    @Override
    public Line.Info getLineInfo() {
        return new Line.Info(Mixer.class);
    }

    @Override
    public Line.Info[] getSourceLineInfo() {
        return new Line.Info[] {SOURCE, CLIP};
    }

    @Override
    public Line.Info[] getSourceLineInfo(Line.Info wanted) {
        return Arrays.stream(getSourceLineInfo()).filter(wanted::matches).toArray(Line.Info[]::new);
    }

    @Override
    public Line[] getSourceLines() {
        return Arrays.stream(lines.toArray(new Line[0])).filter(Line::isOpen).toArray(Line[]::new);
    }

    @Override
    public Line.Info[] getTargetLineInfo() {
        return new Line.Info[0];
    }

    @Override
    public Line.Info[] getTargetLineInfo(Line.Info wanted) {
        return getTargetLineInfo();
    }

    @Override
    public Line[] getTargetLines() {
        return new Line[0];
    }

    @Override
    public Control[] getControls() {
        return new Control[0];
    }

    @Override
    public void open() {
        setOpen(true, AudioSystem.NOT_SPECIFIED);
    }

    @Override
    public void close() {
        for (Line line : getSourceLines()) {
            line.close();
        }
        setOpen(false, AudioSystem.NOT_SPECIFIED);
    }

    @Override
    public boolean isSynchronizationSupported(Line[] group, boolean maintain) {
        return false;
    }

    @Override
    public void synchronize(Line[] group, boolean maintain) {
        throw new IllegalArgumentException("This mixer does not synchronize lines.");
    }

    @Override
    public void unsynchronize(Line[] group) {
        synchronize(group, false);
    }
}
