package javacluster.windows;

import java.awt.EventQueue;
import java.awt.event.WindowEvent;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Performs a person's actions on the event thread, one at a time.
 *
 * <p>The network delivers actions in bursts. Each waits for the events that the previous one caused, such as a change of focus.
 */
final class InputQueue implements Runnable {
    /** How often an action yields to other events: an animation may never leave AWT's queue empty. */
    private static final int DEFERRALS_MAX = 4;
    /** The backlog from which movements are merged. Below it, a drawn line keeps all its points. */
    private static final int UNMERGED_MAX = 16;

    private final WindowManager manager;
    private final Pointer pointer;
    private final Keyboard keyboard;
    private final Deque<Input> pending = new ArrayDeque<>();
    private int deferrals;
    private long time;

    InputQueue(WindowManager manager, Pointer pointer) {
        this.manager = manager;
        this.pointer = pointer;
        keyboard = new Keyboard(manager.focus);
    }

    synchronized void add(Input input) {
        if (pending.isEmpty()) {
            EventQueue.invokeLater(this);
        } else if (pending.size() >= UNMERGED_MAX && input.supersedes(pending.getLast())) {
            pending.removeLast();
        }
        pending.add(input);
    }

    private synchronized Input take() {
        Input input = pending.remove();
        if (!pending.isEmpty()) {
            EventQueue.invokeLater(this);
        }
        return input;
    }

    @Override
    public void run() {
        if (deferrals < DEFERRALS_MAX && ScreenToolkit.hasPendingEvents()) {
            deferrals++;
            EventQueue.invokeLater(this);
            return;
        }
        deferrals = 0;
        // AWT holds a key back for a pending change of focus only if the key's time is later.
        time = Math.max(time + 1, System.currentTimeMillis());
        perform(take());
    }

    private void perform(Input input) {
        ScreenWindowPeer peer = manager.find(input.window());
        switch (input.kind()) {
            case KEY_DOWN -> keyboard.press(input, time);
            case KEY_UP -> keyboard.release(input, time);
            case TEXT -> keyboard.enter(input.text(), time);
            case MOUSE_DOWN, MOUSE_UP, MOUSE_MOVE, MOUSE_LEAVE, WHEEL -> pointer.perform(peer, input, time);
            default -> {
                // The program may have closed the window while the action was under way.
                if (peer != null) {
                    manageWindow(peer, input);
                }
            }
        }
    }

    private void manageWindow(ScreenWindowPeer peer, Input input) {
        switch (input.kind()) {
            case FOCUS -> {
                manager.focus.closeMenus();
                manager.activate(peer);
            }
            case MOVE -> peer.window.setLocation(input.x(), input.y());
            case RESIZE -> {
                if (peer.isResizable()) {
                    peer.resize(input.x(), input.y());
                }
            }
            case CLOSE -> {
                if (!peer.isBlocked()) {
                    EventPoster.post(new WindowEvent(peer.window, WindowEvent.WINDOW_CLOSING));
                }
            }
            default -> throw new IllegalArgumentException(input.kind().name());
        }
    }
}
