package javacluster.windows;

import java.awt.Canvas;
import java.awt.Component;
import java.awt.Dialog;
import java.awt.FileDialog;
import java.awt.Frame;
import java.awt.GraphicsConfiguration;
import java.awt.Panel;
import java.awt.Window;
import java.awt.datatransfer.Clipboard;
import java.awt.dnd.DragGestureEvent;
import java.awt.dnd.DragGestureListener;
import java.awt.dnd.DragGestureRecognizer;
import java.awt.dnd.DragSource;
import java.awt.dnd.MouseDragGestureRecognizer;
import java.awt.dnd.peer.DragSourceContextPeer;
import java.awt.peer.CanvasPeer;
import java.awt.peer.DialogPeer;
import java.awt.peer.FileDialogPeer;
import java.awt.peer.FramePeer;
import java.awt.peer.KeyboardFocusManagerPeer;
import java.awt.peer.MouseInfoPeer;
import java.awt.peer.PanelPeer;
import java.awt.peer.WindowPeer;

/** Creates the peers through which AWT reaches the screen. */
final class ScreenToolkit extends DesktoplessToolkit {
    private static final int DOTS_PER_INCH = 96;
    private static final int MULTI_CLICK_MS = 500;

    private final WindowManager manager;
    private final Pointer pointer;
    private final Clipboard clipboard = new Clipboard("System");

    ScreenToolkit(WindowManager manager, Pointer pointer) {
        this.manager = manager;
        this.pointer = pointer;
    }

    static boolean hasPendingEvents() {
        flushPendingEvents();
        return getDefaultToolkit().getSystemEventQueue().peekEvent() != null;
    }

    /** Registers a peer with AWT, which keeps the JVM alive while it has any. */
    private static <T extends SurfacePeer> T register(T peer) {
        targetCreatedPeer(peer.target, peer);
        peer.attach();
        return peer;
    }

    static void unregister(SurfacePeer peer) {
        targetDisposedPeer(peer.target, peer);
    }

    @Override
    public FramePeer createFrame(Frame target) {
        return register(new ScreenFramePeer(target, manager));
    }

    @Override
    public DialogPeer createDialog(Dialog target) {
        return register(new ScreenWindowPeer(target, manager));
    }

    @Override
    public FileDialogPeer createFileDialog(FileDialog target) {
        return register(new FileChooserPeer(target, manager));
    }

    @Override
    public WindowPeer createWindow(Window target) {
        return register(new ScreenWindowPeer(target, manager));
    }

    @Override
    public CanvasPeer createCanvas(Canvas target) {
        return register(new ChildPeer(target, manager));
    }

    @Override
    public PanelPeer createPanel(Panel target) {
        return register(new ChildPeer(target, manager));
    }

    @Override
    public DragSourceContextPeer createDragSourceContextPeer(DragGestureEvent trigger) {
        return new Drag(pointer);
    }

    @Override
    public <T extends DragGestureRecognizer> T createDragGestureRecognizer(
            Class<T> type, DragSource source, Component component, int actions, DragGestureListener listener) {
        if (type != MouseDragGestureRecognizer.class) {
            return null;
        }
        return type.cast(new DragRecognizer(source, component, actions, listener));
    }

    @Override
    public KeyboardFocusManagerPeer getKeyboardFocusManagerPeer() {
        return manager.focus;
    }

    @Override
    public MouseInfoPeer getMouseInfoPeer() {
        return pointer;
    }

    @Override
    public Clipboard getSystemClipboard() {
        return clipboard;
    }

    @Override
    public int getScreenResolution() {
        return DOTS_PER_INCH;
    }

    /** Accepts the effects for which AWT would throw. All windows are still drawn opaque and rectangular. */
    @Override
    public boolean isWindowShapingSupported() {
        return true;
    }

    @Override
    public boolean isWindowOpacitySupported() {
        return true;
    }

    @Override
    public boolean isWindowTranslucencySupported() {
        return true;
    }

    @Override
    public boolean isTranslucencyCapable(GraphicsConfiguration configuration) {
        return true;
    }

    /** Refuses to minimize a frame, since no taskbar could restore it. */
    @Override
    public boolean isFrameStateSupported(int state) {
        return state == Frame.NORMAL || state == Frame.MAXIMIZED_BOTH;
    }

    @Override
    protected void initializeDesktopProperties() {
        desktopProperties.put("awt.multiClickInterval", MULTI_CLICK_MS);
        desktopProperties.put("awt.mouse.numButtons", getNumberOfButtons());
    }

    @Override
    public void grab(Window window) {
        manager.focus.setGrabbingWindow(window);
    }

    @Override
    public void ungrab(Window window) {
        manager.focus.setGrabbingWindow(null);
    }

    @Override
    public void sync() {
        manager.signalChange();
    }
}
