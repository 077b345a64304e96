package javacluster.sound;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import javax.sound.midi.ControllerEventListener;
import javax.sound.midi.MetaEventListener;
import javax.sound.midi.Sequencer;

/** Divides a sequencer's calls: {@link Playback} plays, and a closed sequencer of the JDK keeps the settings. */
final class SequencerCalls implements InvocationHandler {
    private final Sequencer original;
    private final MidiOutput output;
    private final Playback playback;
    private volatile boolean open;

    SequencerCalls(Sequencer original) {
        this.original = original;
        output = new MidiOutput(original);
        playback = new Playback(original, output);
    }

    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
        if (method.getName().equals("equals")) {
            return proxy == arguments[0];
        }
        if (method.getName().equals("startRecording") && open) { // only the JDK's can record, so it takes over
            synchronized (Clock.LOCK) {
                playback.stop();
                open = false;
                original.open();
                original.setTickPosition(playback.getTick());
            }
        }
        try {
            if (original.isOpen()) {
                return method.invoke(original, arguments);
            }
            synchronized (Clock.LOCK) {
                Clock.poll();
                playback.advance();
                return answer(method, arguments);
            }
        } catch (InvocationTargetException error) {
            throw error.getCause();
        }
    }

    private Object answer(Method method, Object[] arguments) throws ReflectiveOperationException {
        return switch (method.getName()) {
            case "isOpen" -> open;
            case "getSequence" -> playback.getSequence();
            case "isRunning" -> playback.isRunning();
            case "getTickPosition" -> playback.getTick();
            case "getMicrosecondPosition" -> playback.getMicros();
            default -> perform(method, arguments);
        };
    }

    private Object perform(Method method, Object[] arguments) throws ReflectiveOperationException {
        switch (method.getName()) {
            case "open" -> open = true;
            case "close" -> close();
            case "start" -> requireOpen().start();
            case "stop" -> requireOpen().stop();
            case "stopRecording" -> requireOpen();
            case "setTickPosition" -> playback.seek((long) arguments[0]);
            case "setMicrosecondPosition" -> playback.seekMicros((long) arguments[0]);
            case "setSequence" -> setSequence(method, arguments[0]);
            default -> {
                Object result = method.invoke(original, arguments);
                follow(method.getName(), arguments, result);
                return result;
            }
        }
        return null;
    }

    private void setSequence(Method method, Object source) throws ReflectiveOperationException {
        if (source == null) { // the JDK's sequencer refuses this while it is closed
            playback.unload();
        } else {
            method.invoke(original, source);
            playback.load();
        }
    }

    /** Applies a setting that the JDK's sequencer has accepted. */
    private void follow(String name, Object[] arguments, Object result) {
        switch (name) {
            case "setTempoInBPM", "setTempoInMPQ" -> playback.keepTempo();
            case "setTempoFactor", "setLoopCount", "setLoopEndPoint" -> Clock.signal();
            case "addMetaEventListener" -> output.add((MetaEventListener) arguments[0]);
            case "removeMetaEventListener" -> output.remove((MetaEventListener) arguments[0]);
            case "addControllerEventListener", "removeControllerEventListener" ->
                output.setControllers((ControllerEventListener) arguments[0], (int[]) result);
            default -> { }
        }
    }

    private Playback requireOpen() {
        if (!open) {
            throw new IllegalStateException("sequencer not open");
        }
        return playback;
    }

    private void close() {
        open = false;
        playback.unload();
        original.setLoopCount(0);
    }
}
