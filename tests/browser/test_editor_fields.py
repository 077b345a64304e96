"""The teacher's editor speaks of its own fields, and keeps the parts of an exercise in step."""

from __future__ import annotations

import pytest
from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.scoring.templates import read_template
from tests.browser.accessibility import list_barriers
from tests.browser.authors import LOSE_RESPONSE, AuthorPage, open_zip, serve_authors
from tests.support.names import make_unique_name

pytestmark = pytest.mark.lengthy


@pytest.fixture(scope="module")
def url(tmp_path_factory):
    yield from serve_authors(tmp_path_factory)


def wait_for_marks(page, *names):
    script = "return [...root.querySelectorAll('[aria-invalid=true]')].map(one => one.name || one.ariaLabel)"
    page.until(lambda: [each or "" for each in page.script(script)] == [*names], f"{names} are marked")


def test_wrong_values_are_marked_and_everything_follows_the_solutions_class(browser, url, tmp_path):
    files = read_template("junit")
    calls = ", ".join(["new Counter().value()"] * 12)
    files["assignment.yml"] += f"calls: [{calls}]\nshow: [Counter.java]\n".encode()
    page = open_zip(browser, url, tmp_path, files)
    page.select("Inputs and calls")
    page.type("#hidden-tests input", "call 12")
    assert [box.is_selected() for box in page.all("#calls [type=checkbox]")] == [False] * 11 + [True]
    page.press(", gone")
    page.wait_for("#part-hint .fault", "gone")
    page.press(Keys.BACKSPACE * 4)
    wait_for_marks(page)

    page.select("Grading")
    page.wait_for("#points-and-time", "CounterTest.incrementAddsOne")
    page.type("#field-cpu_s", "1000")
    wait_for_marks(page, "cpu_s")
    refusal = page.check()
    assert ("Time limit" in refusal, "cpu_s" in refusal) == (True, False)
    page.type("#field-cpu_s", "5")
    page.type("#field-points-0", "-1")
    page.click("Add a part")
    page.press("Design")
    wait_for_marks(page, "points-0", "Points of this part")
    assert list_barriers(page) == []
    page.press(Keys.TAB, "20")
    page.type("#field-points-0", "2")
    page.type("#field-out_of", "10")
    wait_for_marks(page, "out_of")

    page.select("Solution")
    page.wait_for(".cm-content", "class Counter")
    page.paste(files["solution/Counter.java"].decode().replace("public class Counter", "class Tally"))
    page.select("Starter code")
    assert (page.tabs(), "new Tally()" in page.code()) == (["Tally.java"], True)
    page.select("JUnit tests")
    assert "Tally counter = new Tally()" in page.code()
    page.select("Other files")
    page.wait_for(".cm-content", "new Tally().value()")
    page.select("Solution")
    assert page.tabs() == ["Tally.java"]


def test_a_refused_publication_keeps_the_name_and_a_deleted_exercise_leads_home(browser, url):
    name, client = make_unique_name(), Client(url.rstrip("/"))
    page = AuthorPage.start(browser, url)
    page.begin("Method calls")
    page.select("Solution")
    page.wait_for(".cm-content", "class Words")
    page.paste(read_template("calls")["solution/Words.java"].decode().replace("Words", "Letters"))
    page.type("#exercise-title", name)
    page.click("Publish")
    page.type("#field-name", name)
    assert page.texts("#public-files summary") == ["Letters.java "]
    for field, day in (("deadline", 1), ("opens", 2)):
        page.get(f"#field-{field}").set_value(f"2040-01-0{day}T10:00")
    page.script("root.querySelector('#field-opens').dispatchEvent(new Event('input', {bubbles: true}))")
    wait_for_marks(page, "deadline")
    page.click("Clear Opens")
    wait_for_marks(page)
    page.click("Publish now")
    page.wait_for("dialog h2", "is published")
    page.click("Close")

    page.click("Publish")
    page.type("#field-name", f"{name}-2")
    page.script(LOSE_RESPONSE)
    page.click("Publish now")
    page.wait_for("dialog", "can't be reached")
    page.click("Publish now")
    page.wait_for("dialog h2", "is published")
    page.click("Close")
    assert client.exercises.find(name) is None

    page.type("#exercise-title", f"Draft {name}")
    page.click("Files")
    page.click("Delete the exercise…")
    page.get("dialog .primary").click()
    page.click(f"Draft {name}")
    page.click("Files")
    page.click("Discard the changes…")
    page.get("dialog .primary").click()
    page.get("#start")
    assert (client.exercises.find(f"{name}-2"), name in page.text("#exercise-list")) == (None, False)


def test_two_drafts_with_one_title_can_be_told_apart(browser, url):
    name = make_unique_name()
    page = AuthorPage.start(browser, url)
    for _ in range(2):
        page.begin("Method calls")
        page.type("#exercise-title", name)
        page.click("Start page")
    page.until(lambda: page.text("#exercise-list").count(name) == 2, "both drafts are listed")
    assert ["newest" in each for each in page.texts("#exercise-list li") if name in each] == [True, False]
