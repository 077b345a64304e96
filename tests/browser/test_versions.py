"""Whatever replaces a person's text in the playground keeps the earlier version."""

import re
from contextlib import contextmanager

from selenium.webdriver.common.keys import Keys

from tests.browser.pages import Playground, fragment_of

WAITS = """public class Homework { public static void main(String[] a) {
    System.out.println("got " + new java.util.Scanner(System.in).next()); } }"""


@contextmanager
def second_tab(page, url):
    first = page.chrome.current_window_handle
    page.chrome.switch_to.new_window()
    try:
        page.chrome.get(url)
        page.get("#java")
        yield
    finally:
        page.chrome.close()
        page.chrome.switch_to.window(first)


def list_versions(page):
    page.click("Versions")
    return page.texts("#file-actions .menu button")


def test_another_tab_neither_loses_the_text_nor_ends_the_program(page: Playground, url):
    page.paste(WAITS)
    page.click("Run")
    page.wait_for("#verdict", "Waiting")
    with second_tab(page, url):
        page.paste("public class Snippet { }")
        page.until(lambda: page.tabs() == ["Snippet.java"], "the file is named after its class")
        page.chord(Keys.CONTROL, "s")
    page.wait_for(".cm-content", "Snippet")
    page.answer("42")
    page.until(lambda: "got 42" in page.console(), "the program has gone on")
    assert re.fullmatch(r"Restore Homework.java \(.*\d:\d\d:\d\d.*\)", list_versions(page)[0])
    page.click("Restore Homework.java")
    assert page.code() == WAITS

    with second_tab(page, url):
        name = page.list_projects()[0]
        page.click(f"Delete {name}")
        page.script(
            "[...root.querySelectorAll('dialog button')].find(one => one.textContent === 'Delete').click()"
        )
        page.until(lambda: name not in page.text("#projects"), "the project is deleted")
    page.click("Keep it")
    page.reload()
    assert page.code() == WAITS


def test_each_file_of_an_earlier_visit_is_kept_and_a_deletion_can_be_undone(page: Playground):
    page.load({"Main.java": "class Main { }", "a.txt": "first", "b.txt": "second"})
    page.paste("class Main { int edited; }")
    page.chord(Keys.CONTROL, "s")
    page.reload()
    page.click("a.txt")
    page.click("Delete file")
    page.chord(Keys.CONTROL, "s")
    page.click("Undo")
    assert page.code() == "first"
    page.click("b.txt")
    page.paste("replaced by a later edit")
    page.chord(Keys.CONTROL, "s")
    page.click("Versions")
    page.click("Restore b.txt")
    assert page.code() == "second"


def test_a_file_that_a_program_has_overwritten_can_be_restored_after_the_next_run(page: Playground):
    body = 'java.nio.file.Files.writeString(java.nio.file.Path.of("scores.csv"), "oops");'
    source = f"class Main {{ public static void main(String[] a) throws Exception {{ {body} }} }}"
    page.load({"Main.java": source, "scores.csv": "typed"})
    page.run()
    page.click("Add to project")
    page.wait_for("#notice", "scores.csv")
    page.run()
    page.click("Versions")
    page.click("Restore scores.csv")
    assert page.code() == "typed"


def test_the_limit_removes_only_the_oldest_versions(page: Playground):
    script = """return import('./pages/versions.js').then(({keepVersions}) => {
        const files = (count, text) => Array.from({length: count}, (_, n) => ({name: `${n}.txt`, text}));
        const project = {files: files(1, 'now')};
        return [files(1, 'now'), files(40, 'a'), files(20, 'b'), files(70, 'c')].map((earlier) => {
            keepVersions(project, earlier);
            return project.deleted?.map(({text}) => text).join('') ?? '';
        });
    })"""
    assert page.script(script) == ["", "a" * 40, "a" * 30 + "b" * 20, "c" * 70]


def test_each_new_project_is_a_further_one_and_opened_files_join_it(page: Playground, tmp_path):
    for name in ("One", "Two"):
        page.click("Project")
        page.click("New project")
        page.click(f"Rename {page.list_projects()[0]}")
        page.press(name, Keys.ENTER)
        page.wait_for("#projects", name)
        page.click("Close")
    assert page.list_projects() == ["Two", "One"]
    page.click("Close")
    (tmp_path / "HelperTest.java").write_text("class HelperTest { }")
    (tmp_path / "data.csv").write_text("10", encoding="utf-8-sig")
    page.get("#pick-files").send_keys(f"{tmp_path / 'data.csv'}\n{tmp_path / 'HelperTest.java'}")
    page.until(lambda: len(page.tabs()) == 3, "the files are added")
    page.click("data.csv")
    assert page.code() == "10"
    page.click("HelperTest.java")
    page.click("Rename file")
    page.press("CatTest", Keys.ENTER)
    page.until(lambda: page.code() == "class CatTest { }", "the class is renamed")


def test_a_link_with_a_full_stop_opens_and_a_failed_initialiser_links_to_its_line(page: Playground, url):
    source = """class Main { public static void main(String[] a) { new Rates(); } }
        class Rates { static int rate = 1 / Integer.parseInt("0"); }"""
    page.chrome.get(f"{url}{fragment_of({'files': [{'name': 'Main.java', 'text': source}]})}.")
    page.wait_for(".cm-content", "Rates")
    page.run()
    assert page.text("#thrown-at") == "line 2"
    page.paste("class A { void f() { switch (1) {\n  default:")
    page.press(Keys.ENTER, "x")
    assert page.code().endswith("\n      x")
