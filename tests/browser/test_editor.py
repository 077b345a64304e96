"""Diagnostics, completion and the import fix while the user types."""

from __future__ import annotations

from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.keys import Keys

from tests.browser.pages import Playground

DOG = "public class Dog { void bark(int times) { } private void barter() { } }"


def test_a_change_in_one_file_marks_the_error_in_another(page: Playground):
    page.load({"Dog.java": DOG, "Walk.java": "class Walk {\n\t{ new Dog().bark(2); } }"})
    page.wait_for("#summary", "No problems")
    page.paste(DOG.replace("bark", "growl"))
    page.wait_for("#summary", "1 error")
    assert page.texts("[role=tab]:has(.badge)") == ["Walk.java1 errors"]
    page.click("Walk.java:2")
    assert page.text(".cm-lintRange-error").endswith("bark")


def test_a_click_opens_its_tab_though_diagnostics_arrive_while_the_button_is_down(page: Playground):
    page.load({"Dog.java": DOG, "Walk.java": "class Walk { { new Dog().bark(2); } }"})
    page.wait_for("#summary", "No problems")
    page.script("""const real = Response.prototype.json;
        Response.prototype.json = async function () {
            const body = await real.call(this);
            if (body.diagnostics?.length) await new Promise(resolve => { window.deliver = resolve });
            return body;
        }""")
    page.paste(DOG.replace("bark", "growl"))
    page.until(lambda: page.script("return 'deliver' in window"), "the diagnostics are held back")
    page.get("[title='Walk.java']").apply(lambda tab: ActionChains(page.chrome).click_and_hold(tab).perform())
    page.script("deliver()")
    ActionChains(page.chrome).release().perform()
    assert page.cursor_line()[0] == "Walk.java"
    page.wait_for("#summary", "1 error")


def test_missing_imports_are_added_by_click_and_by_key(page: Playground):
    page.load({"A.java": "package a;\n\nclass A {\n    Scanner in;\n    List<String> names;\n}"})
    page.wait_for("#problems", "Import java.util.Scanner")
    assert page.violations() == []
    page.click("Import java.util.Scanner")
    page.wait_for("#summary", "1 error")
    page.press(Keys.DOWN)
    page.chord(Keys.ALT, Keys.ENTER)
    page.wait_for("#summary", "No problems")
    assert page.code().startswith("package a;\n\nimport java.util.List;\nimport java.util.Scanner;\n\nclass")


def test_axe_reports_no_violation_while_a_long_completion_list_is_open(page: Playground):
    page.load({"A.java": 'class A { int length = ""\n; }'})
    page.wait_for("#summary", "1 error")
    page.focus_editor()
    page.press(Keys.END, ".")
    page.complete("length", accept=False)
    assert page.violations() == []


def test_members_of_other_files_are_completed_and_classes_are_imported(page: Playground):
    page.load({"Walk.java": "class Walk { void go(Dog dog) {\n\n} }", "Dog.java": DOG})
    page.wait_for("#summary", "No problems")
    page.focus_editor()
    page.press(Keys.DOWN, "dog.bar")
    page.complete("bark")
    page.press("2", Keys.END, "; new ArrayDeq")
    page.complete("ArrayDeque")
    assert page.code().startswith("import java.util.ArrayDeque;\n\n")
    assert page.cursor_line()[1] == "dog.bark(2); new ArrayDeque"


def test_common_members_come_first_and_overloads_share_a_row(page: Playground):
    page.load({"A.java": "class A { void go(String s) {\n\n} }"})
    page.wait_for("#summary", "No problems")
    page.focus_editor()
    page.press(Keys.DOWN, "System.out.pr")
    page.complete("println", accept=False)
    assert page.texts(".cm-completionLabel") == ["println", "print", "printf"]
    page.wait_for(".cm-completionInfo", "println(String")
    page.complete("println")
    page.press("s.su")
    page.complete("substring")
    assert page.cursor_line()[1] == "System.out.println(s.substring())"


def test_keys_of_altgr_and_of_a_composition_are_left_to_the_browser_and_ctrl_s_is_not(page: Playground):
    def is_taken(selector: str, **key: object) -> bool:
        script = """const key = {...arguments[1], bubbles: true, cancelable: true};
            return !root.querySelector(arguments[0]).dispatchEvent(new KeyboardEvent('keydown', key))"""
        return page.script(script, selector, key)

    assert is_taken(".cm-content", key="s", ctrlKey=True)
    for character in "s\\":
        assert not is_taken(".cm-content", key=character, ctrlKey=True, altKey=True)
    page.click("New file")
    for field in ("dialog input", "#input"):
        assert not is_taken(field, key="Enter", keyCode=229)
        assert is_taken(field, key="Enter", keyCode=13)
