package javacluster.windows;

import java.awt.Window;
import java.awt.event.InputEvent;
import java.awt.event.KeyEvent;
import javax.swing.text.JTextComponent;
import sun.awt.AWTAccessor;

/** Turns keys into events for the focused window, from where AWT passes them to the focused component. */
final class Keyboard {
    /** The characters that equal their key codes, and for which browsers report no text. */
    private static final String CONTROL_CHARACTERS = "\b\t\n\033\177";

    private final Focus focus;

    Keyboard(Focus focus) {
        this.focus = focus;
    }

    void press(Input input, long time) {
        post(KeyEvent.KEY_PRESSED, time, input.modifiers(), input.key(), findCharacter(input), input.location());
        type(findText(input), input.modifiers(), time);
    }

    void release(Input input, long time) {
        post(KeyEvent.KEY_RELEASED, time, input.modifiers(), input.key(), findCharacter(input), input.location());
    }

    /** Types text that has no keys. Text components ignore typed line breaks and tabs, so such text is inserted. */
    void enter(String text, long time) {
        JTextComponent editor = TextFocus.findEditor();
        if (editor != null && (text.contains("\n") || text.contains("\t"))) {
            editor.replaceSelection(text);
        } else {
            type(text, 0, time);
        }
    }

    private void type(String text, int modifiers, long time) {
        for (char character : text.toCharArray()) {
            if (character != KeyEvent.CHAR_UNDEFINED) {
                post(KeyEvent.KEY_TYPED, time, modifiers, KeyEvent.VK_UNDEFINED, character, KeyEvent.KEY_LOCATION_UNKNOWN);
            }
        }
    }

    private static String findText(Input input) {
        int key = input.key();
        boolean control = (input.modifiers() & ~InputEvent.SHIFT_DOWN_MASK) == InputEvent.CTRL_DOWN_MASK;
        if (control && key >= KeyEvent.VK_A && key <= KeyEvent.VK_Z) {
            return Character.toString(key - KeyEvent.VK_A + 1);
        }
        return CONTROL_CHARACTERS.indexOf(key) >= 0 ? Character.toString(key) : input.text();
    }

    private static char findCharacter(Input input) {
        String text = findText(input);
        return text.length() == 1 ? text.charAt(0) : KeyEvent.CHAR_UNDEFINED;
    }

    private void post(int id, long time, int modifiers, int key, char character, int location) {
        Window window = focus.getCurrentFocusedWindow();
        if (window != null) {
            KeyEvent event = new ScreenKeyEvent(window, id, time, modifiers, key, character, location);
            AWTAccessor.getKeyEventAccessor().setExtendedKeyCode(event, key);
            EventPoster.post(event);
        }
    }

    /** An event that AWT can retarget: the inherited {@code setSource} calls the X11 library. */
    private static final class ScreenKeyEvent extends KeyEvent {
        private static final long serialVersionUID = 1;

        ScreenKeyEvent(Window window, int id, long time, int modifiers, int key, char character, int location) {
            super(window, id, time, modifiers, key, character, location);
        }

        @Override
        public void setSource(Object replacement) {
            source = replacement;
        }
    }
}
