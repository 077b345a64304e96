package javacluster.windows;

import java.awt.GraphicsEnvironment;
import java.awt.Toolkit;
import java.awt.Window;
import java.lang.reflect.Field;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/** Puts the toolkit in place of that for X11, for which the JDK has no interface. */
final class Installer {
    /** The classes of {@code java.awt} whose initializers call the X11 library, unless the JVM is headless. */
    private static final List<String> NATIVE_CLASSES = List.of(
            "AWTEvent", "Button", "Checkbox", "CheckboxMenuItem", "Choice", "Color", "Component", "Container", "Cursor",
            "Dialog", "Dimension", "Event", "FileDialog", "Font", "FontMetrics", "Frame", "Insets", "KeyboardFocusManager",
            "Label", "Menu", "MenuBar", "MenuComponent", "MenuItem", "Rectangle", "ScrollPane", "ScrollPaneAdjustable",
            "Scrollbar", "TextArea", "TextField", "TrayIcon", "Window", "event.InputEvent", "event.KeyEvent",
            "event.MouseEvent");

    private Installer() { }

    static void install(WindowManager manager, Pointer pointer) {
        // Swing's plain back buffer is the cheapest one without a graphics card.
        System.setProperty("swing.volatileImageBufferEnabled", "false");
        System.setProperty("swing.bufferPerWindow", "false");
        try {
            Field headless = Internals.findField(GraphicsEnvironment.class, "headless");
            headless.set(null, true);
            Internals.findField(Toolkit.class, "toolkit").set(null, new ScreenToolkit(manager, pointer));
            for (String name : NATIVE_CLASSES) {
                Class.forName("java.awt." + name);
            }
            Internals.replaceConstant(Class.forName("java.awt.GraphicsEnvironment$LocalGE"), "INSTANCE", new ScreenEnvironment());
            SubstitutingFontManager.install();
            // The first window would close the splash screen with a native method.
            ((AtomicBoolean) Internals.findField(Window.class, "beforeFirstWindowShown").get(null)).set(false);
            headless.set(null, false);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("The AWT of this JDK is not supported", failure);
        }
        System.clearProperty("java.awt.headless");
    }
}
