package javacluster.windows;

import java.awt.Dimension;
import java.awt.Frame;
import java.awt.MenuBar;
import java.awt.Rectangle;
import java.awt.event.WindowEvent;
import java.awt.peer.FramePeer;

/** The peer of a frame: a window that can be maximized. */
final class ScreenFramePeer extends ScreenWindowPeer implements FramePeer {
    private final Frame frame;
    private volatile int state = Frame.NORMAL;
    private Rectangle normalBounds;
    /** The size of the screen, and later of the client's room. A maximized frame of another size has chosen that itself. */
    private volatile Dimension roomSize;

    ScreenFramePeer(Frame frame, WindowManager manager) {
        super(frame, manager);
        this.frame = frame;
    }

    @Override
    public void setVisible(boolean shown) {
        if (shown) {
            applyState(frame.getExtendedState());
        }
        super.setVisible(shown);
    }

    /** Leaves a hidden frame as it is, since {@code pack} or {@code setSize} may follow. */
    @Override
    public void setState(int wanted) {
        if (isVisible()) {
            applyState(wanted);
        }
    }

    private void applyState(int wanted) {
        int previous = state;
        if (wanted == previous) {
            return;
        }
        state = wanted;
        if (wanted == Frame.MAXIMIZED_BOTH) {
            normalBounds = getBounds();
            Rectangle screen = getGraphicsConfiguration().getBounds();
            roomSize = screen.getSize();
            Rectangle limit = frame.getMaximizedBounds();
            frame.setBounds(limit == null ? screen : screen.intersection(limit));
        } else {
            frame.setBounds(normalBounds);
        }
        EventPoster.post(new WindowEvent(frame, WindowEvent.WINDOW_STATE_CHANGED, previous, wanted));
        manager.signalChange();
    }

    @Override
    boolean isMaximized() {
        return state == Frame.MAXIMIZED_BOTH && getBounds().getSize().equals(roomSize);
    }

    @Override
    void resize(int width, int height) {
        boolean wasMaximized = isMaximized();
        super.resize(width, height);
        if (wasMaximized) {
            roomSize = getBounds().getSize();
            manager.signalChange();
        }
    }

    @Override
    public int getState() {
        return state;
    }

    @Override
    public void setBoundsPrivate(int x, int y, int width, int height) {
        setBounds(x, y, width, height, SET_BOUNDS);
    }

    @Override
    public Rectangle getBoundsPrivate() {
        return getBounds();
    }

    @Override
    public void setMaximizedBounds(Rectangle limit) { }

    @Override
    public void setMenuBar(MenuBar bar) { }

    @Override
    public void emulateActivation(boolean active) { }
}
