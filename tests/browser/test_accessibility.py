"""The playground with a keyboard only, on a phone, and as axe-core sees it."""

from __future__ import annotations

import pytest
from selenium.webdriver.common.keys import Keys

from tests.browser.pages import Playground, View, resize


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
    assert page.violations() == []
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
