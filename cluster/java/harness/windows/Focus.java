package javacluster.windows;

import java.awt.Component;
import java.awt.Window;
import java.awt.event.FocusEvent;
import java.awt.event.WindowEvent;
import sun.awt.KeyboardFocusManagerPeerImpl;
import sun.awt.UngrabEvent;

/** The focus among windows and heavyweight components. AWT derives that of Swing's components from it. */
final class Focus extends KeyboardFocusManagerPeerImpl {
    private final ChangeSignal changes;
    private volatile Window focusedWindow;
    private volatile Window grabbingWindow;
    private volatile Component owner;

    Focus(ChangeSignal changes) {
        this.changes = changes;
    }

    /** Sets the window that has an open menu, or null. */
    void setGrabbingWindow(Window window) {
        grabbingWindow = window;
    }

    void closeMenus() {
        Window window = grabbingWindow;
        if (window != null) {
            EventPoster.post(new UngrabEvent(window));
        }
    }

    /** Focuses a window, or none for null. */
    synchronized void moveTo(Window window) {
        Window previous = focusedWindow;
        if (window == previous) {
            return;
        }
        focusedWindow = window;
        if (previous != null) {
            if (previous == grabbingWindow && (window == null || window.getOwner() != previous)) {
                closeMenus();
            }
            EventPoster.post(new LostFocusEvent(previous, window));
        }
        if (window != null) {
            EventPoster.post(new WindowEvent(window, WindowEvent.WINDOW_GAINED_FOCUS, previous));
        }
        changes.raise();
    }

    boolean request(
            SurfacePeer peer, Component child, boolean temporary, boolean mayChangeWindow, long time, FocusEvent.Cause cause) {
        if (processSynchronousLightweightTransfer(peer.target, child, temporary, mayChangeWindow, time)) {
            return true;
        }
        int decision = shouldNativelyFocusHeavyweight(peer.target, child, temporary, mayChangeWindow, time, cause);
        if (decision != SNFH_SUCCESS_PROCEED) {
            return decision == SNFH_SUCCESS_HANDLED;
        }
        ScreenWindowPeer windowPeer = peer.getWindowPeer();
        if (!windowPeer.canTakeFocus()) {
            removeLastFocusRequest(peer.target);
            return false;
        }
        moveTo(windowPeer.window);
        return deliverFocus(child, peer.target, temporary, mayChangeWindow, time, cause, owner);
    }

    @Override
    public Window getCurrentFocusedWindow() {
        return focusedWindow;
    }

    @Override
    public void setCurrentFocusedWindow(Window window) { }

    @Override
    public Component getCurrentFocusOwner() {
        return owner;
    }

    @Override
    public void setCurrentFocusOwner(Component component) {
        owner = component;
    }

    /** An event that AWT can retarget: the inherited {@code setSource} calls the X11 library. */
    private static final class LostFocusEvent extends WindowEvent {
        private static final long serialVersionUID = 1;

        LostFocusEvent(Window window, Window opposite) {
            super(window, WINDOW_LOST_FOCUS, opposite);
        }

        @Override
        public void setSource(Object replacement) {
            source = replacement;
        }
    }
}
