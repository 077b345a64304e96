package javacluster.windows;

import java.awt.Component;
import java.awt.Container;
import java.awt.Cursor;
import java.awt.Point;
import java.awt.Window;
import java.awt.dnd.InvalidDnDOperationException;
import java.awt.event.FocusEvent;
import java.awt.event.InputEvent;
import java.awt.event.MouseEvent;
import java.awt.event.MouseWheelEvent;
import java.awt.peer.MouseInfoPeer;

/** Turns the mouse's actions into events for heavyweight components, from where AWT passes them to Swing's. */
final class Pointer implements MouseInfoPeer {
    private static final int LINES_PER_NOTCH = 3;
    /** The pixels that a hand or a finger may slip during a click. */
    private static final int CLICK_SLIP_MAX = 3;

    private final WindowManager manager;
    private volatile Point position = new Point();
    private volatile SurfacePeer hovered;
    /** The component that gets all events until the last button is released. */
    private SurfacePeer pressed;
    /** Where a button was pressed; null once the movement is too long for a click. */
    private Point clickStart;
    private Drag drag;
    private int clicks;
    private int buttons;
    private int keys;
    private long time;

    Pointer(WindowManager manager) {
        this.manager = manager;
    }

    /** Performs an action. Its window is null if it has gone, but a button's release counts even then. */
    void perform(ScreenWindowPeer window, Input input, long now) {
        time = now;
        keys = input.modifiers();
        if (input.kind() == Input.Kind.MOUSE_LEAVE) {
            hover(null);
            return;
        }
        Point previous = position;
        if (window != null) {
            Point origin = window.getLocationOnScreen();
            position = new Point(origin.x + input.x(), origin.y + input.y());
        }
        hover(findHovered(window));
        int button = Math.max(MouseEvent.BUTTON1, input.button());
        switch (input.kind()) {
            case MOUSE_DOWN -> press(button, input.count());
            case MOUSE_UP -> release(button);
            case MOUSE_MOVE -> move(previous);
            case WHEEL -> scroll(input.count());
            default -> throw new IllegalArgumentException(input.kind().name());
        }
        // The cursor may differ at the new position.
        manager.signalChange();
    }

    void startDrag(Drag started) {
        if (drag != null || buttons == 0) {
            throw new InvalidDnDOperationException("A drag needs a pressed button, and no other drag");
        }
        drag = started;
    }

    /** Returns the type of the cursor to show. A custom cursor appears as the default one. */
    int findCursor() {
        if (drag != null) {
            return drag.isAccepted() ? Cursor.MOVE_CURSOR : Cursor.DEFAULT_CURSOR;
        }
        Component component = findComponent();
        return component == null ? Cursor.DEFAULT_CURSOR : Math.max(Cursor.DEFAULT_CURSOR, component.getCursor().getType());
    }

    private Component findComponent() {
        if (hovered == null) {
            return null;
        }
        if (hovered.target instanceof Container container) {
            return container.findComponentAt(hovered.toLocal(position));
        }
        return hovered.target;
    }

    private SurfacePeer findHovered(ScreenWindowPeer named) {
        // During a drag, the client names the window in which it began.
        ScreenWindowPeer window = named == null || named.contains(position) ? named : manager.findAt(position);
        if (window == null || window.isBlocked() || !window.window.isEnabled()) {
            return null;
        }
        return window.findPeerAt(position);
    }

    private void hover(SurfacePeer peer) {
        if (peer != hovered) {
            post(hovered, MouseEvent.MOUSE_EXITED, MouseEvent.NOBUTTON);
            hovered = peer;
            post(hovered, MouseEvent.MOUSE_ENTERED, MouseEvent.NOBUTTON);
        }
    }

    private void press(int button, int count) {
        // The previous release is missing if the client removed the window under the pressed button.
        clickStart = null;
        release(button);
        if (buttons == 0) {
            pressed = hovered;
        }
        if (pressed == null) {
            return;
        }
        manager.activate(pressed.getWindowPeer());
        if (Focus.shouldFocusOnClick(pressed.target)) {
            Focus.requestFocusFor(pressed.target, FocusEvent.Cause.MOUSE_EVENT);
        }
        buttons |= InputEvent.getMaskForButton(button);
        clicks = Math.max(1, count);
        clickStart = position;
        post(pressed, MouseEvent.MOUSE_PRESSED, button);
    }

    private void release(int button) {
        int mask = InputEvent.getMaskForButton(button);
        if ((buttons & mask) == 0) {
            return;
        }
        buttons &= ~mask;
        if (drag != null) {
            Drag ended = drag;
            drag = null;
            ended.drop(position);
            return;
        }
        post(pressed, MouseEvent.MOUSE_RELEASED, button);
        if (clickStart != null) {
            post(pressed, MouseEvent.MOUSE_CLICKED, button);
        }
    }

    private void move(Point previous) {
        if (clickStart != null && clickStart.distance(position) > CLICK_SLIP_MAX) {
            clickStart = null;
        }
        if (drag != null) {
            drag.move(findComponent(), position, keys);
        } else if (buttons == 0) {
            post(hovered, MouseEvent.MOUSE_MOVED, MouseEvent.NOBUTTON);
        } else if (!position.equals(previous)) {
            post(pressed, MouseEvent.MOUSE_DRAGGED, MouseEvent.NOBUTTON);
        }
    }

    private void scroll(int notches) {
        if (hovered != null) {
            Point point = hovered.toLocal(position);
            EventPoster.post(new MouseWheelEvent(
                    hovered.target, MouseEvent.MOUSE_WHEEL, time, keys | buttons, point.x, point.y, position.x, position.y,
                    0, false, MouseWheelEvent.WHEEL_UNIT_SCROLL, LINES_PER_NOTCH, notches));
        }
    }

    private void post(SurfacePeer peer, int id, int button) {
        if (peer == null || !peer.isVisible()) {
            return;
        }
        Point point = peer.toLocal(position);
        int count = button == MouseEvent.NOBUTTON ? 0 : clicks;
        boolean opensPopup = id == MouseEvent.MOUSE_PRESSED && button == MouseEvent.BUTTON3;
        EventPoster.post(new MouseEvent(
                peer.target, id, time, keys | buttons, point.x, point.y, position.x, position.y, count, opensPopup, button));
    }

    @Override
    public int fillPointWithCoords(Point point) {
        point.setLocation(position);
        return 0;
    }

    @Override
    public boolean isWindowUnderMouse(Window window) {
        SurfacePeer peer = hovered;
        return peer != null && peer.getWindowPeer().window == window;
    }
}
