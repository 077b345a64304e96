"""The pages with a keyboard only, zoomed, in forced colours, and as axe-core sees them."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace

import pytest
from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.exercise_server.lti.pages import CodeForm, render_choice
from tests.browser.accessibility import (
    ZOOMS,
    count_lines,
    force_colours,
    list_barriers,
    measure_contrast,
    read_style,
    zoom,
)
from tests.browser.pages import ExercisePage, Playground, TeacherPage, View, resize
from tests.browser.stepping import Steps
from tests.browser.students import Class

BANK = Path(__file__).parents[2] / "examples/bank"


def tab_to(page: Playground, name: str, *held: str) -> None:
    for _ in range(30):
        if page.focused().startswith("Content of"):
            page.press(Keys.ESCAPE)
        page.chord(*held, Keys.TAB)
        if page.focused().startswith(name):
            return
    pytest.fail(f"Tab does not reach {name}")


def test_a_project_is_chosen_edited_and_tested_with_the_keyboard_only(page: Playground):
    tab_to(page, "Examples")
    page.press(Keys.ENTER, Keys.DOWN, Keys.DOWN, Keys.DOWN, Keys.ENTER)
    tab_to(page, "Bank.java")
    page.press(Keys.RIGHT)
    tab_to(page, "Content of Account.java")
    page.press(Keys.END, Keys.ENTER, "static {", Keys.ENTER, "// typed", Keys.TAB, "text")
    assert page.code().startswith("public class Account {\n    static {\n        // typed    text\n    }\n")
    tab_to(page, "Test", Keys.SHIFT)
    page.press(Keys.ENTER)
    assert page.verdict() == "2 of 3 tests passed"
    tab_to(page, "AccountTest.java:")
    page.press(Keys.ENTER)
    assert page.focused() == "Content of AccountTest.java"
    page.chord(Keys.CONTROL, Keys.ENTER)
    assert (page.verdict(), page.console()) == ("Finished", "Balance: 180\n")


def test_axe_reports_no_violation_in_either_theme(page: Playground):
    page.click("Project")
    assert page.violations() == []
    page.press(Keys.ESCAPE)
    page.click("New file")
    assert list_barriers(page) == []
    page.press(Keys.ESCAPE)
    page.click("Arguments and input")
    for name in ("Errors to fix", "An exception", "Countdown", "Draw a picture", "Classes and"):
        page.example(name)
        page.run("Test" if name == "Classes and" else "Run")
        assert page.violations() == [], name


@pytest.mark.lengthy
@pytest.mark.parametrize(("width", "height"), [(375, 667), (1366, 650)])
def test_code_and_output_are_seen_without_scrolling(page: Playground, width, height):
    resize(page.chrome, width, height)
    assert page.run() == "Finished"
    assert not page.overflows()
    for selector in ("#run", "#toolbar > .plain", ".cm-line", "#console .stdout", "#prepared"):
        box = page.script("return root.querySelector(arguments[0]).getBoundingClientRect()", selector)
        assert 0 < box["top"] < box["bottom"] <= height, selector
        assert box["left"] < width, selector


@pytest.mark.lengthy
def test_the_chosen_theme_reaches_the_editor_and_survives_a_reload(page: Playground):
    colours = []
    for _ in range(2):
        View(page.chrome).click("Theme")
        colours.append(page.colours(".cm-content")[0])
    page.reload()
    assert colours[0] != colours[1] == page.colours(".cm-content")[0]


def test_tab_leaves_the_editor_at_any_time_after_escape_and_the_hint_stays(page: Playground):
    page.load_main("int n")
    page.get("#problems li")
    page.focus_editor()
    code = page.code()
    page.press(Keys.ESCAPE)
    page.script("const now = Date.now; Date.now = () => now() + 60000")
    page.press(Keys.TAB)
    assert (page.focused().startswith("Content of"), page.code()) == (False, code)
    page.focus_editor()
    page.press(Keys.TAB, Keys.ESCAPE, Keys.HOME, Keys.TAB)
    assert (page.focused(), page.code()) == ("Content of Main.java", " " * 8 + code)
    assert "Esc, then Tab" in page.get("#editor-keys").text
    with zoom(page, "400%"):
        assert "Esc, then Tab" in page.get("#editor-keys").text


def test_the_focus_returns_after_a_menu_a_notice_and_a_dialog(page: Playground):
    page.paste("class Mine { }")
    for keys in ((Keys.DOWN, Keys.ESCAPE), (Keys.DOWN, Keys.ENTER)):
        page.click("Examples")
        page.press(*keys)
        assert page.focused() == "Examples"
    page.script("root.querySelector('#notice .square').focus()")
    page.press(Keys.ENTER)
    assert (page.text("#notice"), page.focused()) == ("", "Examples")
    page.click("New file")
    assert page.text(f"#{page.get('dialog').get_attribute('aria-describedby')}").startswith("A class such as")
    page.press(Keys.ESCAPE)
    assert page.focused() == "New file"


def test_ctrl_m_lets_tab_leave_the_editor_until_it_is_pressed_again(page: Playground):
    for stays in (False, True):
        page.focus_editor()
        page.chord(Keys.CONTROL, "m")
        page.press(Keys.HOME, Keys.TAB)
        assert page.focused().startswith("Content of") == stays


def test_the_font_size_survives_a_reload(page: Playground):
    View(page.chrome).click("Font size")
    View(page.chrome).click("Editor at 150%")
    page.reload()
    size = read_style(page, ".cm-content", "font-size")
    page.script("localStorage.clear()")
    assert size == "21px"


def test_each_pane_of_the_stepper_has_eight_lines_at_any_zoom(page: Playground):
    Steps.open(page)
    for level in ZOOMS:
        with zoom(page, level):
            assert min(count_lines(page, ".cm-scroller"), count_lines(page, "#diagram")) >= 8, level
    assert list_barriers(page) == []


@pytest.mark.parametrize("level", ZOOMS)
def test_a_zoomed_exercise_has_eight_lines_for_each_pane_and_shows_the_output(browser, url, level):
    resize(browser, *ZOOMS[level])
    page = ExercisePage.open(browser, Class.create(url).link("ann"))
    assert not page.overflows()
    page.click("Code")
    page.paste("class Main { int a = ; }")
    assert page.run() == "Does not compile"
    assert min(count_lines(page, ".cm-scroller"), count_lines(page, "#console", 18)) >= 8
    assert 0 <= page.script("return root.querySelector('#verdict').getBoundingClientRect().top") < 150
    assert not page.overflows()


def test_at_400_percent_a_banner_leaves_the_cursor_in_sight_and_a_prompt_fits(browser, url):
    resize(browser, *ZOOMS["400%"])
    page = ExercisePage.open(browser, Class.create(url, deadline="2020-01-01T00:00:00Z").link("ann"))
    page.wait_for("#banner", "The deadline has passed")
    page.click("Code")
    page.paste("class Main { public static void main(String[] a) throws Exception { System.in.read(); } }")
    page.press(Keys.ENTER * 12)
    assert page.measure_editor()["cursor"]
    page.click("Run")
    page.wait_for("#verdict", "Waiting for input")
    assert not page.overflows()


@pytest.mark.lengthy
def test_forced_colours_keep_values_readable_and_choices_marked(browser, url):
    group = Class.create(url, Client(url.rstrip("/")).prepare_exercise(BANK)[0])
    page = ExercisePage.open(browser, group.link("ann"))
    force_colours(page)
    page.click("Submit")
    assert measure_contrast(page, "#tests dd mark") >= 4.5
    for view, line in (("task", "none"), ("results", "underline")):
        assert read_style(page, f"#views [data-view={view}]", "text-decoration-line") == line
    page.get("#splitter").send_keys(Keys.LEFT)
    assert read_style(page, "#splitter", "outline-style") == "solid"
    page.paste("class Account { void f(String s) { s.isE")
    page.chord(Keys.CONTROL, Keys.SPACE)
    page.complete("isEmpty", accept=False)
    assert read_style(page, ".cm-tooltip-autocomplete [aria-selected]", "outline-style") == "solid"
    assert page.violations() == []


def test_the_pages_of_a_launch_have_no_barriers(browser, url):
    browser.get(f"{url}lti/login?login_hint=1&iss=unknown")
    page = View(browser)
    assert list_barriers(page) == []
    version = SimpleNamespace(title="A bank account with overdrafts", points_max=10)
    exercise = SimpleNamespace(name="bank-account", newest=version)
    html = render_choice(url, [(exercise, "token")], CodeForm(url, "state", "launch")).body.decode()
    # Only a platform's signed launch leads to this page, which has the same address and style sheets.
    page.script("root.querySelector('main').outerHTML = arguments[0].match(/<main.*main>/s)[0]", html)
    assert (page.texts("button"), list_barriers(page)) == (["Add", "Continue"], [])


@pytest.mark.lengthy
def test_the_pages_of_a_course_have_no_barriers(browser, url, dashboard):
    assert list_barriers(dashboard) == []
    group = Class.create(url)
    group.submit("ann", "class Main { }")
    member = group.client.courses.table(group.course).students[0]
    browser.get(f"{url}courses/{group.course}#{member.credential}")
    View(browser).get("#exercises")
    assert list_barriers(View(browser)) == []
    page = TeacherPage.open(browser, url, group.client.courses.open(group.course).credential)
    assert list_barriers(page) == []
    page.get("#rates button").click()
    for label, part in (("Rules", "dialog"), ("Ann Lee", ".cm-line"), ("Extension", "dialog")):
        page.click(label)
        page.get(part)
        assert list_barriers(page) == [], label
        page.press(Keys.ESCAPE)
