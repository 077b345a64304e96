package javacluster.windows;

import java.awt.AWTEvent;
import java.awt.BufferCapabilities;
import java.awt.Color;
import java.awt.Component;
import java.awt.EventQueue;
import java.awt.Graphics;
import java.awt.Image;
import java.awt.Point;
import java.awt.Rectangle;
import java.awt.event.FocusEvent;
import java.awt.event.PaintEvent;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import sun.awt.AWTAccessor;
import sun.awt.PaintEventDispatcher;
import sun.awt.RepaintArea;
import sun.awt.event.IgnorePaintEvent;

/**
 * The peer of a heavyweight component. As in X11, each has its own pixels, so a parent never paints over its children.
 *
 * <p>Composing a picture takes no lock of AWT and calls no method that a program can override, since the program may be stuck.
 */
abstract class SurfacePeer extends StatelessPeer {
    static final AWTAccessor.ComponentAccessor COMPONENTS = AWTAccessor.getComponentAccessor();

    final WindowManager manager;
    /** The heavyweight children, from back to front. */
    final List<ChildPeer> children = new CopyOnWriteArrayList<>();

    private final Surface surface = new Surface();
    private volatile RepaintArea damage = new RepaintArea();
    private volatile Rectangle bounds = new Rectangle();
    private volatile boolean visible;
    private volatile Image backBuffer;
    private Color background;

    SurfacePeer(Component target, WindowManager manager) {
        super(target);
        this.manager = manager;
    }

    /** Takes over the component's state, and joins the parent or the screen. */
    abstract void attach();

    abstract ScreenWindowPeer getWindowPeer();

    /** Returns the bounds within the heavyweight parent, or within the screen. */
    final Rectangle getBounds() {
        return new Rectangle(bounds);
    }

    final boolean isVisible() {
        return visible;
    }

    final boolean isDirty() {
        for (ChildPeer child : children) {
            if (child.isVisible() && child.isDirty()) {
                return true;
            }
        }
        return surface.isDirty();
    }

    /** Draws the pixels of this component and of its descendants. */
    final void compose(Graphics destination) {
        surface.copyTo(destination);
        for (ChildPeer child : children) {
            if (child.isVisible()) {
                child.composeInParent(destination);
            }
        }
    }

    /** Returns the innermost heavyweight component at a point of the screen. */
    final SurfacePeer findPeerAt(Point point) {
        ChildPeer front = null;
        for (ChildPeer child : children) {
            if (child.isVisible() && child.contains(point)) {
                front = child;
            }
        }
        return front == null ? this : front.findPeerAt(point);
    }

    boolean contains(Point onScreen) {
        return new Rectangle(bounds.getSize()).contains(toLocal(onScreen));
    }

    final Point toLocal(Point onScreen) {
        Point origin = getLocationOnScreen();
        return new Point(onScreen.x - origin.x, onScreen.y - origin.y);
    }

    /** Clears the component, and asks the program to paint it. */
    private void expose() {
        background = COMPONENTS.getBackground(target);
        surface.reset(Limits.clampSide(bounds.width), Limits.clampSide(bounds.height), target.getBackground());
        if (visible) {
            requestPaint();
        }
    }

    private void requestPaint() {
        if (!COMPONENTS.getIgnoreRepaint(target)) {
            PaintEventDispatcher dispatcher = PaintEventDispatcher.getPaintEventDispatcher();
            PaintEvent event = dispatcher.createPaintEvent(target, 0, 0, bounds.width, bounds.height);
            if (event != null) {
                EventPoster.post(event);
            }
        }
    }

    private void exposeTree() {
        expose();
        for (SurfacePeer child : children) {
            child.exposeTree();
        }
    }

    @Override
    public void setVisible(boolean shown) {
        boolean appears = shown && !visible;
        visible = shown;
        if (appears) {
            exposeTree();
        }
        manager.signalChange();
    }

    @Override
    public void setBounds(int x, int y, int width, int height, int operation) {
        boolean resized = width != bounds.width || height != bounds.height;
        bounds = new Rectangle(x, y, width, height);
        if (resized) {
            expose();
        }
        manager.signalChange();
    }

    @Override
    public void setBackground(Color color) {
        // Programs set the same colour in each call of paint(), which must not cause another.
        if (!Objects.equals(color, background)) {
            expose();
        }
    }

    @Override
    public Graphics getGraphics() {
        manager.signalChange();
        return surface.createGraphics(target.getForeground(), target.getBackground(), target.getFont());
    }

    @Override
    public void coalescePaintEvent(PaintEvent event) {
        if (!(event instanceof IgnorePaintEvent)) {
            damage.add(event.getUpdateRect(), event.getID());
        }
    }

    @Override
    public void handleEvent(AWTEvent event) {
        if (event instanceof PaintEvent) {
            damage.paint(target, false);
        }
    }

    @Override
    public boolean requestFocus(Component child, boolean temporary, boolean mayChangeWindow, long time, FocusEvent.Cause cause) {
        return manager.focus.request(this, child, temporary, mayChangeWindow, time, cause);
    }

    @Override
    public void updateCursorImmediately() {
        manager.signalChange();
    }

    @Override
    public void createBuffers(int count, BufferCapabilities capabilities) {
        backBuffer = createImage(Limits.clampSide(bounds.width), Limits.clampSide(bounds.height));
    }

    @Override
    public Image getBackBuffer() {
        return backBuffer;
    }

    @Override
    public void flip(int left, int top, int right, int bottom, BufferCapabilities.FlipContents contents) {
        // A pending Canvas.paint() would erase the picture, which may be the program's only one.
        if (!EventQueue.isDispatchThread()) {
            damage = new RepaintArea();
        }
        surface.show(backBuffer, new Rectangle(left, top, right - left, bottom - top));
        if (contents == BufferCapabilities.FlipContents.BACKGROUND) {
            Graphics graphics = backBuffer.getGraphics();
            graphics.clearRect(0, 0, bounds.width, bounds.height);
            graphics.dispose();
        }
        manager.signalChange();
    }

    @Override
    public void destroyBuffers() {
        backBuffer = null;
    }

    @Override
    public void dispose() {
        setVisible(false);
        ScreenToolkit.unregister(this);
    }
}
