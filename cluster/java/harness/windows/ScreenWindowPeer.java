package javacluster.windows;

import java.awt.Color;
import java.awt.Dialog;
import java.awt.Font;
import java.awt.Frame;
import java.awt.Point;
import java.awt.Rectangle;
import java.awt.SystemColor;
import java.awt.Window;
import java.awt.event.ComponentEvent;
import java.awt.peer.ComponentPeer;
import java.awt.peer.DialogPeer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import sun.java2d.pipe.Region;

/** The peer of a window or a dialog. */
class ScreenWindowPeer extends SurfacePeer implements DialogPeer {
    private static final AtomicInteger LAST_ID = new AtomicInteger();
    private static final Font DEFAULT_FONT = new Font(Font.DIALOG, Font.PLAIN, 12);

    final int id = LAST_ID.incrementAndGet();
    final Window window;
    final ScreenWindowPeer owner;

    private volatile WindowState.Kind kind = WindowState.Kind.POPUP;
    private volatile String title = "";
    private volatile boolean decorated;
    private volatile boolean resizable;
    private volatile boolean alwaysOnTop;
    private volatile Dialog blocker;
    private Rectangle reportedBounds = new Rectangle();

    ScreenWindowPeer(Window window, WindowManager manager) {
        super(window, manager);
        this.window = window;
        owner = findPeer(window.getOwner());
    }

    static ScreenWindowPeer findPeer(Window window) {
        return window == null ? null : COMPONENTS.getPeer(window);
    }

    @Override
    void attach() {
        if (!window.isBackgroundSet()) {
            COMPONENTS.setBackground(window, SystemColor.window);
        }
        setOpaque(window.isOpaque());
        Backdrop.fill(window);
        if (!window.isForegroundSet()) {
            window.setForeground(SystemColor.windowText);
        }
        if (!window.isFontSet()) {
            window.setFont(DEFAULT_FONT);
        }
        if (window instanceof Frame frame) {
            kind = WindowState.Kind.FRAME;
            decorated = !frame.isUndecorated();
            resizable = frame.isResizable();
            setTitle(frame.getTitle());
        } else if (window instanceof Dialog dialog) {
            kind = WindowState.Kind.DIALOG;
            decorated = !dialog.isUndecorated();
            resizable = dialog.isResizable();
            setTitle(dialog.getTitle());
        }
        alwaysOnTop = window.isAlwaysOnTop();
        Rectangle wanted = COMPONENTS.getBounds(window);
        Rectangle area = limitBounds(wanted.x, wanted.y, wanted.width, wanted.height);
        // A report would lay the window out while pack() measures it, and a Canvas would lose its size.
        super.setBounds(area.x, area.y, area.width, area.height, SET_BOUNDS);
        manager.add(this);
    }

    @Override
    ScreenWindowPeer getWindowPeer() {
        return this;
    }

    WindowState describe(int cursor, boolean editing) {
        boolean focused = manager.focus.getCurrentFocusedWindow() == window;
        int ownerId = owner != null && owner.isVisible() ? owner.id : 0;
        return new WindowState(
                id, kind, title, getBounds(), ownerId, decorated, resizable, focused, isBlocked(), cursor, focused && editing,
                isMaximized());
    }

    /** Returns whether the window wants all the room that the client has. */
    boolean isMaximized() {
        return false;
    }

    /** Gives the window the size that the client has chosen. */
    void resize(int width, int height) {
        window.setSize(width, height);
    }

    boolean isBlocked() {
        return blocker != null;
    }

    boolean isResizable() {
        return resizable;
    }

    boolean canTakeFocus() {
        return isVisible() && !isBlocked() && window.isFocusableWindow();
    }

    boolean staysAbove(ScreenWindowPeer other) {
        return owner == other || other.blocker == window || alwaysOnTop && !other.alwaysOnTop && !isBlocked();
    }

    @Override
    public void setVisible(boolean shown) {
        if (shown) {
            manager.recordShownWindow();
            reportBounds(getBounds());
        }
        super.setVisible(shown);
        if (shown) {
            toFront();
            LateLayout.watch(window);
        } else {
            manager.repairFocus();
        }
    }

    /** Limits the bounds and reports them, which AWT leaves to the window manager. */
    @Override
    public void setBounds(int x, int y, int width, int height, int operation) {
        Rectangle area = limitBounds(x, y, width, height);
        reportBounds(area);
        super.setBounds(area.x, area.y, area.width, area.height, operation);
    }

    /** Gives the window the nearest allowed bounds, and returns them. */
    private Rectangle limitBounds(int x, int y, int width, int height) {
        Rectangle area = new Rectangle(
                Limits.clampCoordinate(x), Limits.clampCoordinate(y), Limits.clampSide(width), Limits.clampSide(height));
        COMPONENTS.setLocation(window, area.x, area.y);
        COMPONENTS.setSize(window, area.width, area.height);
        return area;
    }

    private void reportBounds(Rectangle after) {
        Rectangle before = reportedBounds;
        reportedBounds = after;
        if (!after.getSize().equals(before.getSize())) {
            EventPoster.post(new ComponentEvent(window, ComponentEvent.COMPONENT_RESIZED));
        }
        if (!after.getLocation().equals(before.getLocation())) {
            EventPoster.post(new ComponentEvent(window, ComponentEvent.COMPONENT_MOVED));
        }
    }

    @Override
    public Point getLocationOnScreen() {
        return getBounds().getLocation();
    }

    @Override
    public void toFront() {
        manager.raise(this);
        if (kind != WindowState.Kind.POPUP && window.isAutoRequestFocus() && canTakeFocus()) {
            manager.focus.moveTo(window);
        }
    }

    @Override
    public void toBack() {
        manager.lower(this);
    }

    @Override
    public void setTitle(String text) {
        title = Limits.cutTitle(text);
        manager.signalChange();
    }

    @Override
    public void setBackground(Color color) {
        Backdrop.fill(window);
        super.setBackground(COMPONENTS.getBackground(window));
    }

    @Override
    public void setOpaque(boolean opaque) {
        if (!opaque) {
            Backdrop.restoreRootPane(window);
        }
    }

    @Override
    public void setResizable(boolean allowed) {
        resizable = allowed;
        manager.signalChange();
    }

    @Override
    public void updateAlwaysOnTopState() {
        alwaysOnTop = window.isAlwaysOnTop();
        manager.raise(this);
    }

    @Override
    public void setModalBlocked(Dialog dialog, boolean blocked) {
        blocker = blocked ? dialog : null;
        if (!blocked) {
            manager.repairFocus();
        }
        manager.signalChange();
    }

    @Override
    public void blockWindows(List<Window> windows) {
        for (Window other : windows) {
            ScreenWindowPeer peer = findPeer(other);
            if (peer != null) {
                peer.setModalBlocked((Dialog) window, true);
            }
        }
    }

    @Override
    public void dispose() {
        manager.remove(this);
        super.dispose();
    }

    /** Implements a method that newer JDKs no longer have. */
    public void repositionSecurityWarning() { }

    @Override
    public void updateFocusableWindowState() { }

    @Override
    public void updateMinimumSize() { }

    @Override
    public void updateIconImages() { }

    @Override
    public void updateWindow() { }

    @Override
    public void setOpacity(float opacity) { }

    @Override
    public void applyShape(Region shape) { }

    @Override
    public void setZOrder(ComponentPeer above) { }
}
