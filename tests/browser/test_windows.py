"""Swing programs in the pages, with a real cluster."""

from __future__ import annotations

import html
from urllib.parse import quote

import pytest
from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.api.exercises import RulesAsked
from cluster.teaching.client.exercises import Link
from tests.browser.desktop import ShownWindow
from tests.browser.pages import ExercisePage, Playground
from tests.browser.stepping import Steps
from tests.support.names import make_unique_name
from tests.support.teaching.exercise_world import build_version

NIGHT = "14122b"
"""The example's background."""

FORM = """import javax.swing.*;
public class Main {
    public static void main(String[] args) throws Exception {
        var frame = new JFrame("<b>Form</b>");
        var field = new JTextField();
        var button = new JButton("Greet");
        button.addActionListener(e -> System.out.println("Hello, " + field.getText() + "!"));
        frame.setLayout(new java.awt.GridLayout(1, 2));
        frame.add(button);
        frame.add(field);
        frame.setSize(600, 200);
        frame.setVisible(true);
        // more
    }
}"""


def test_the_example_is_used_with_mouse_keys_menu_and_dialog_and_closed(page: Playground):
    page.example("A window with Swing")
    page.click("Run")
    window = ShownWindow(page, "Kaleidoscope")
    window.wait_for_colour(30, 170, NIGHT)
    window.drag((30, 100), (30, 240))
    page.until(lambda: window.read_colour(30, 170) != NIGHT, "the line is drawn")

    def has_pattern_at_top() -> bool:
        return any(window.read_colour(x, 60) != NIGHT for x in range(220, 260, 2))

    assert has_pattern_at_top()
    page.press(Keys.HOME)
    page.until(lambda: not has_pattern_at_top(), "two arms are left")

    window.click(25, 10)
    window.click(25, 33)
    window.wait(".blocked")
    page.get("#window-keys[inputmode=text]")
    page.press("<i>Starx", Keys.BACKSPACE, Keys.ENTER)
    ShownWindow(page, "<i>Star").close()
    assert page.verdict() == "Finished"
    assert not page.all("#desktop")
    assert page.console() == "Drag to draw. The arrow keys change the symmetry.\n"


@pytest.mark.lengthy
def test_an_embedded_window_fits_a_phone_and_is_used_by_touch(browser, sites, url, phone):
    script = f'<script type="module" src="{url}pages/embed.js"></script>'
    element = f"<java-playground><pre>{html.escape(FORM)}</pre></java-playground>"
    browser.get(f"{sites[0]}/?{quote(script + element)}")
    page = Playground(browser, "java-playground")
    page.click("Run")
    window = ShownWindow(page, "<b>Form</b>")
    assert window.is_wholly_visible()
    assert not page.overflows()
    window.touch((450, 100))
    page.get("#window-keys[inputmode=text]:focus")
    browser.execute_cdp_cmd("Input.insertText", {"text": "Zoë"})
    window.touch((280, 100))
    page.wait_for("#console", "Hello, Zoë!")
    assert page.run("Stop") == "Stopped"
    assert page.get("#window-note").text == "The program has ended"
    assert window.is_wholly_visible()


def test_an_exercise_has_a_window_and_the_console_at_once(browser, url):
    gateway = url.rstrip("/")
    exercise = Client(gateway).exercises.publish(
        make_unique_name(), build_version(), RulesAsked(practice=True)
    )
    page = ExercisePage.open(browser, str(Link(gateway, exercise.id, exercise.practice_credential)))
    page.paste(FORM.replace("// more", "frame.setTitle(new java.util.Scanner(System.in).nextLine());"))
    page.click("Run")
    ShownWindow(page, "<b>Form</b>").wait()
    page.answer("Typed")
    ShownWindow(page, "Typed").click(100, 100)
    page.wait_for("#console", "Hello, !")


def test_exception_in_a_listener_shows_its_message_and_line(page: Playground):
    page.load({"Main.java": FORM.replace('"Hello, " + field.getText() + "!"', 'Integer.parseInt("x")')})
    page.click("Run")
    window = ShownWindow(page, "<b>Form</b>")
    window.wait()
    window.click(100, 100)
    page.wait_for("#console", "frames of the JDK")
    assert page.texts("#console .link") == ["Main.java:7"]
    page.until(page.shows_exception, "the exception is in view")


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("ending", "verdict"),
    [("", "Finished"), ("throw new Error();", "Runtime error")],
    ids=["return", "throw"],
)
def test_program_that_never_shows_its_packed_frame_ends(page: Playground, ending, verdict):
    read = "System.out.println(new java.util.Scanner(System.in).nextLine() + 1);"
    page.load_main(f"new javax.swing.JFrame().pack(); {read} {ending}")
    page.click("Run")
    page.answer("Ada")
    assert page.verdict() == verdict
    assert "Ada1" in page.console()


@pytest.mark.lengthy
def test_a_page_without_websockets_shows_pictures(page: Playground):
    page.script("window.WebSocket = class { constructor() { setTimeout(() => this.onclose()); } }")
    page.load({"Main.java": FORM})
    assert page.run() == "Finished"
    assert page.texts("#pictures figcaption") == ["<b>Form</b>"]
    page.until(lambda: page.get("#pictures img").get_property("naturalWidth") == 600, "the picture is shown")


@pytest.mark.lengthy
def test_dialogs_alone_use_the_console_and_step_repeats_their_input(page: Playground):
    page.load_main('String name = javax.swing.JOptionPane.showInputDialog("Name?");\nname += "!";')
    page.click("Run")
    page.answer("Ada")
    assert page.verdict() == "Finished"
    Steps.open(page).go_to("Main.java:4 runs next")
    assert "Ada" in page.text("#diagram")
    assert page.console().endswith("Name?\nAda\n")


def test_a_console_program_has_silent_sound_and_one_note(page: Playground):
    page.load_main("javax.sound.sampled.AudioSystem.getClip(); System.out.print(System.in.read());")
    page.click("Run")
    page.wait_for("#message", "Sound is not played")
    page.answer("A")
    page.verdict()
    assert "65" in page.console()
    assert page.text("#message").count("Sound is not played") == 1
