package javacluster.sound;

import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;
import javax.sound.sampled.Control;
import javax.sound.sampled.Line;
import javax.sound.sampled.LineEvent;
import javax.sound.sampled.LineListener;

/** The listeners and controls of a line or a mixer. */
abstract class SilentLine implements Line {
    private final Set<LineListener> listeners = new CopyOnWriteArraySet<>();
    private volatile boolean open;

    final void setOpen(boolean wanted, long position) {
        if (open != wanted) {
            open = wanted;
            post(wanted ? LineEvent.Type.OPEN : LineEvent.Type.CLOSE, position);
        }
    }

    final boolean hasListeners() {
        return !listeners.isEmpty();
    }

    final void post(LineEvent.Type type, long position) {
        LineEvent event = new LineEvent(this, type, position);
        for (LineListener listener : listeners) {
            Dispatcher.schedule(() -> listener.update(event), 0);
        }
    }

    @Override
    public boolean isOpen() {
        return open;
    }

    @Override
    public void addLineListener(LineListener listener) {
        listeners.add(listener);
    }

    @Override
    public void removeLineListener(LineListener listener) {
        listeners.remove(listener);
    }

    @Override
    public boolean isControlSupported(Control.Type type) {
        return Arrays.stream(getControls()).anyMatch(control -> control.getType() == type);
    }

    @Override
    public Control getControl(Control.Type type) {
        for (Control control : getControls()) {
            if (control.getType() == type) {
                return control;
            }
        }
        throw new IllegalArgumentException("Unsupported control type: " + type);
    }
}
