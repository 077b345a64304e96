"""The choice between no display, the console and a screen, for classes of plain `javac`."""

from __future__ import annotations

import subprocess

import pytest

from cluster.java.jdk.compilation import QUICK
from cluster.java.uploads.jar_cache import JarCache
from cluster.java.windows.toolkit_jars import ToolkitJars
from cluster.java.windows.usage import DisplayMode, find_usage
from cluster.wire.jobs import DataFile, Options, Program, Support
from cluster.wire.windows import Display
from tests.support.projects.jars import make_jar

pytestmark = pytest.mark.exhaustive

ASK = 'JOptionPane.showInputDialog("?");'
HELPERS = f"""import java.awt.*; import javax.swing.*;
    class Draw {{ static {{ new JFrame(); }} static void line() {{ }}
        void save() {{ new FileDialog(new Frame()); }} }}
    class Turtle {{ static void forward() {{ Draw.line(); }} }}
    class Keys {{ static void read() {{ {ASK} }} }}
    class Text {{ static void play() {{ }} static void log(Exception e) {{ }} }}
    class Probe {{ static boolean open() {{
        try {{ new Gui(); return true; }} catch (Exception e) {{ return false; }} }} }}
    class Audio {{ static javax.sound.sampled.SourceDataLine line; static void play() {{ line.start(); }} }}
    class Gui extends JFrame {{ }}
    class Pane extends JOptionPane {{ }}"""
WITHOUT_WINDOWS = (
    "Text.play();",
    "new JPanel().paint(new java.awt.image.BufferedImage(1, 1, 1).createGraphics());",
    'JFrame unused = null; System.out.println("javax/swing/JFrame" + JOptionPane.YES_OPTION);',
)
WITH_DIALOGS = (
    "Keys.read();",
    'JFrame parent = null; new JOptionPane().showMessageDialog(parent, "", "", 0, new ImageIcon());',
    f'try {{ {ASK} }} catch (Exception e) {{ System.out.println("Not a number"); }}',
    f"try {{ {ASK} }} catch (Exception e) {{ }} new java.util.Scanner(System.in);",
    f"try {{ {ASK} }} catch (HeadlessException | NumberFormatException e) {{ Keys.read(); }}",
    f"boolean ok; try {{ var s = {ASK} Integer.parseInt(s); }} catch (Exception e) {{ ok = false; }}",
)
WITH_WINDOWS = (
    "Turtle.forward();",
    "new Button();",
    f"{ASK} SwingUtilities.invokeLater(() -> new Gui().setVisible(true));",
    "JOptionPane.showMessageDialog(null, new JTextArea());",
    'Pane.showInputDialog("?");',
    "Class.forName(args[0]);",
    'System.setProperty("java.awt.headless", "false"); new Gui();',
    "try { new Gui(); } catch (Exception e) { e.printStackTrace(); } Text.play();",
    "try { new Gui(); } catch (Exception e) { Text.log(e); }",
    "try { new Gui(); } catch (Exception e) { }",
    'try { new Gui(); } catch (Exception e) { System.err.println("Error"); System.exit(1); }',
    "try { new Gui(); } catch (HeadlessException e) { throw new IllegalStateException(e); }",
    "try (var in = new java.util.Scanner(System.in)) { new Gui(); }",
    "try { Thread.sleep(1); } catch (Exception e) { Text.play(); } new Gui();",
    f"Runnable click = () -> {{ try {{ {ASK} }} catch (HeadlessException e) {{ }} }}; new Gui().show();",
    "boolean running; try { new Gui(); } catch (Exception e) { e.printStackTrace(); running = false; }",
)
WITH_FALLBACK = (
    "if (!GraphicsEnvironment.isHeadless()) Turtle.forward();",
    'System.setProperty("java.awt.headless", "true"); new Gui();',
    "try { Toolkit.getDefaultToolkit().getScreenSize(); } catch (HeadlessException e) { return; } new Gui();",
    "try { new Gui(); } catch (Exception e) { System.err.println(e); Text.play(); }",
    'try { Turtle.forward(); } catch (Throwable e) { System.out.println("No screen"); }',
    "try { SwingUtilities.invokeAndWait(Gui::new); } catch (Exception e) { Text.play(); }",
    "new Thread() { public void run() { try { new Gui(); } catch (HeadlessException e) { } } }.start();",
    f"try {{ {ASK} }} catch (Exception e) {{ new java.util.Scanner(System.in).next(); }}",
    "boolean text = false; try { new Gui(); } catch (Exception e) { text = true; } if (text) Text.play();",
    "Gui gui; try { gui = new Gui(); } catch (Throwable e) { gui = null; } if (gui == null) Text.play();",
    "if (!Probe.open()) Text.play();",
    f"boolean text = false; try {{ {ASK} }} catch (Exception e) {{ text = true; }} if (text) Text.play();",
)
WITH_SOUND = (
    "javax.sound.sampled.AudioSystem.getClip();",
    "javax.sound.midi.MidiSystem.getSequencer();",
    "Audio.play();",
)
READS_SOUND = "javax.sound.sampled.AudioSystem.getAudioInputStream(System.in);"
HIDDEN_PARENT = 'JOptionPane.showInputDialog(new JFrame(), "?");'
BODIES = (
    HIDDEN_PARENT,
    *WITHOUT_WINDOWS,
    *WITH_DIALOGS,
    *WITH_WINDOWS,
    *WITH_FALLBACK,
    *WITH_SOUND,
    READS_SOUND,
)


def name_class(body):
    return f"Main{BODIES.index(body)}"


@pytest.fixture(scope="module")
def classes(tmp_path_factory):
    """Compile all programs together, as in a textbook's folder."""
    folder = tmp_path_factory.mktemp("usage")
    main = "public static void main(String[] args) throws Exception"
    source = folder / "All.java"
    source.write_text(
        HELPERS + "\n".join(f"class {name_class(body)} {{ {main} {{ {body} }} }}" for body in BODIES)
    )
    subprocess.run(["javac", *(f"-J{flag}" for flag in QUICK), source], check=True)
    return {path.stem: path.read_bytes() for path in folder.glob("*.class")}


def decide(classes, body, display=Display.AUTO):
    return find_usage(display, name_class(body), classes, {}.get)


@pytest.mark.parametrize("body", WITHOUT_WINDOWS)
def test_program_that_reaches_no_window_stays_headless(classes, body):
    assert decide(classes, body, Display.WINDOWS).mode is DisplayMode.HEADLESS


@pytest.mark.parametrize("body", WITH_DIALOGS)
def test_program_with_only_dialogs_gets_the_console(classes, body):
    assert decide(classes, body).mode is DisplayMode.CONSOLE
    assert decide(classes, body, Display.NONE).mode is DisplayMode.HEADLESS


@pytest.mark.parametrize("body", WITH_WINDOWS)
def test_program_with_windows_gets_a_screen_if_the_request_allows_one(classes, body):
    display = (
        Display.WINDOWS if "forName" in body else Display.AUTO
    )  # it reaches the programs with a fallback
    assert decide(classes, body, display).mode is DisplayMode.SCREEN
    assert decide(classes, body, Display.CONSOLE).mode is DisplayMode.HEADLESS


@pytest.mark.parametrize("body", WITH_FALLBACK)
def test_program_with_a_fallback_stays_headless_only_with_auto(classes, body):
    assert decide(classes, body).mode is DisplayMode.HEADLESS
    assert decide(classes, body, Display.WINDOWS).mode is not DisplayMode.HEADLESS
    (hint,) = decide(classes, body).hints
    assert hint.code == "needs_display"
    assert hint.parameters["display"] == "windows"


@pytest.mark.parametrize("body", WITH_SOUND)
def test_program_that_plays_sound_gets_devices_and_one_note_but_no_screen(classes, body):
    usage = decide(classes, body, Display.CONSOLE)
    assert usage.has_sound
    assert usage.mode is DisplayMode.HEADLESS
    assert [hint.code for hint in usage.hints] == ["silent_sound"]


def test_program_that_only_reads_a_sound_file_gets_no_devices(classes):
    assert not decide(classes, READS_SOUND).has_sound


def test_sound_is_found_in_a_library_without_windows(classes, tmp_path):
    (tmp_path / "audio").mkdir()
    (tmp_path / "audio/audio.jar").write_bytes(make_jar({"Audio.class": classes["Audio"]}))
    jars = ToolkitJars(Program((), options=Options(libraries=("audio",))), JarCache(tmp_path, tmp_path, ""))
    main = name_class("Audio.play();")
    assert find_usage(Display.AUTO, main, {main: classes[main]}, jars.read_class).has_sound


def test_dialogs_with_a_parent_that_is_never_shown_use_the_console_beside_a_screen(classes):
    assert decide(classes, HIDDEN_PARENT).mode is DisplayMode.CONSOLE_AND_SCREEN
    assert decide(classes, HIDDEN_PARENT, Display.CONSOLE).mode is DisplayMode.HEADLESS


def test_native_widget_has_a_hint_unless_it_is_a_file_dialog(classes):
    (hint,) = decide(classes, "new Button();").hints
    assert hint.code == "native_widgets"
    assert "`JButton`" in hint.message
    assert not decide(classes, "Turtle.forward();").hints


@pytest.mark.parametrize("is_library", [False, True])
@pytest.mark.parametrize(
    ("body", "mode"),
    [
        ("Turtle.forward();", DisplayMode.SCREEN),
        ("Keys.read();", DisplayMode.SCREEN),
        ("Text.play();", DisplayMode.HEADLESS),
    ],
)
def test_only_the_reached_classes_of_a_jar_decide(classes, tmp_path, is_library, body, mode):
    jar = make_jar({f"{name}.class": classes[name] for name in ("Draw", "Turtle", "Keys", "Text")})
    (tmp_path / "book").mkdir()
    (tmp_path / "book/book.jar").write_bytes(jar)
    program = Program((), support=Support(binaries=(DataFile("book.jar", jar),)))
    if is_library:
        program = Program((), options=Options(libraries=("book",)))
    jars = ToolkitJars(program, JarCache(tmp_path, tmp_path, ""))
    main = name_class(body)
    assert find_usage(Display.AUTO, main, {main: classes[main]}, jars.read_class).mode is mode
