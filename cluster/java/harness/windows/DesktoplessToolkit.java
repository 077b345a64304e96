package javacluster.windows;

import java.awt.Button;
import java.awt.Checkbox;
import java.awt.CheckboxMenuItem;
import java.awt.Choice;
import java.awt.Frame;
import java.awt.Label;
import java.awt.Menu;
import java.awt.MenuBar;
import java.awt.MenuItem;
import java.awt.PopupMenu;
import java.awt.PrintJob;
import java.awt.ScrollPane;
import java.awt.Scrollbar;
import java.awt.SystemTray;
import java.awt.TextArea;
import java.awt.TextField;
import java.awt.TrayIcon;
import java.awt.font.TextAttribute;
import java.awt.im.InputMethodHighlight;
import java.awt.im.spi.InputMethodDescriptor;
import java.awt.peer.ButtonPeer;
import java.awt.peer.CheckboxMenuItemPeer;
import java.awt.peer.CheckboxPeer;
import java.awt.peer.ChoicePeer;
import java.awt.peer.FramePeer;
import java.awt.peer.LabelPeer;
import java.awt.peer.ListPeer;
import java.awt.peer.MenuBarPeer;
import java.awt.peer.MenuItemPeer;
import java.awt.peer.MenuPeer;
import java.awt.peer.PopupMenuPeer;
import java.awt.peer.ScrollPanePeer;
import java.awt.peer.ScrollbarPeer;
import java.awt.peer.SystemTrayPeer;
import java.awt.peer.TextAreaPeer;
import java.awt.peer.TextFieldPeer;
import java.awt.peer.TrayIconPeer;
import java.util.Map;
import java.util.Properties;
import sun.awt.LightweightFrame;
import sun.awt.SunToolkit;

/** The answers of the toolkit for all that needs a desktop: native widgets, tray, printers and input methods. */
abstract class DesktoplessToolkit extends SunToolkit {
    @Override
    public ButtonPeer createButton(Button target) {
        throw new NativeWidgetException("Button", "JButton");
    }

    @Override
    public CheckboxPeer createCheckbox(Checkbox target) {
        throw new NativeWidgetException("Checkbox", "JCheckBox");
    }

    @Override
    public CheckboxMenuItemPeer createCheckboxMenuItem(CheckboxMenuItem target) {
        throw new NativeWidgetException("CheckboxMenuItem", "JCheckBoxMenuItem");
    }

    @Override
    public ChoicePeer createChoice(Choice target) {
        throw new NativeWidgetException("Choice", "JComboBox");
    }

    @Override
    public LabelPeer createLabel(Label target) {
        throw new NativeWidgetException("Label", "JLabel");
    }

    @Override
    public ListPeer createList(java.awt.List target) {
        throw new NativeWidgetException("List", "JList");
    }

    @Override
    public MenuPeer createMenu(Menu target) {
        throw new NativeWidgetException("Menu", "JMenu");
    }

    @Override
    public MenuBarPeer createMenuBar(MenuBar target) {
        throw new NativeWidgetException("MenuBar", "JMenuBar");
    }

    @Override
    public MenuItemPeer createMenuItem(MenuItem target) {
        throw new NativeWidgetException("MenuItem", "JMenuItem");
    }

    @Override
    public PopupMenuPeer createPopupMenu(PopupMenu target) {
        throw new NativeWidgetException("PopupMenu", "JPopupMenu");
    }

    @Override
    public ScrollPanePeer createScrollPane(ScrollPane target) {
        throw new NativeWidgetException("ScrollPane", "JScrollPane");
    }

    @Override
    public ScrollbarPeer createScrollbar(Scrollbar target) {
        throw new NativeWidgetException("Scrollbar", "JScrollBar");
    }

    @Override
    public TextAreaPeer createTextArea(TextArea target) {
        throw new NativeWidgetException("TextArea", "JTextArea");
    }

    @Override
    public TextFieldPeer createTextField(TextField target) {
        throw new NativeWidgetException("TextField", "JTextField");
    }

    @Override
    public FramePeer createLightweightFrame(LightweightFrame target) {
        throw new UnsupportedOperationException("This screen cannot embed Swing in another toolkit.");
    }

    @Override
    public TrayIconPeer createTrayIcon(TrayIcon target) {
        throw new UnsupportedOperationException("This screen has no system tray.");
    }

    /** Returns no peer instead of throwing, since {@code SystemTray.isSupported} calls this. */
    @Override
    public SystemTrayPeer createSystemTray(SystemTray target) {
        return null;
    }

    @Override
    public PrintJob getPrintJob(Frame frame, String title, Properties properties) {
        throw new UnsupportedOperationException("This screen has no printer.");
    }

    @Override
    public boolean isTraySupported() {
        return false;
    }

    @Override
    public boolean isDesktopSupported() {
        return false;
    }

    @Override
    public boolean isTaskbarSupported() {
        return false;
    }

    @Override
    public Map<TextAttribute, ?> mapInputMethodHighlight(InputMethodHighlight highlight) {
        return null;
    }

    @Override
    public InputMethodDescriptor getInputMethodAdapterDescriptor() {
        return null;
    }

    @Override
    public boolean getLockingKeyState(int key) {
        return false;
    }

    @Override
    public void beep() { }

    @Override
    protected boolean syncNativeQueue(long timeout) {
        return false;
    }
}
