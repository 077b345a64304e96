"""One tour of each page in Firefox and WebKit, over plain HTTP on a host name."""

from __future__ import annotations

import uuid

import pytest
from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from tests.browser.conftest import HOST_NAME
from tests.browser.other_browsers import open_firefox, open_webkit, serve_proxy
from tests.browser.pages import Dashboard, ExercisePage, Playground, TeacherPage, View
from tests.browser.stepping import Steps
from tests.support.teaching.exercise_world import build_version

pytestmark = pytest.mark.lengthy

SITE = f"http://{HOST_NAME}/"
TWICE = "System.out.print(2 * new java.util.Scanner(System.in).nextInt());"


@pytest.fixture(scope="module", params=[open_firefox, open_webkit], ids=["firefox", "webkit"])
def browser(request, cluster, tmp_path_factory):
    home = tmp_path_factory.mktemp("home")
    with serve_proxy({HOST_NAME: cluster.http_port}) as port, request.param(home, port) as opened:
        yield opened


def resize(browser, width: int, height: int) -> None:
    view = View(browser)
    sides, bars = view.script("return [outerWidth - innerWidth, outerHeight - innerHeight]")
    browser.set_window_size(width + sides, height + bars)
    view.until(
        lambda: view.script("return [innerWidth, innerHeight]") == [width, height], "the page has its size"
    )


def insert(page: Playground, text: str) -> None:
    """Firefox drops the data of an imitated paste."""
    page.script("document.execCommand('insertText', false, arguments[0])", text)


def test_the_playground_runs_steps_shares_and_tests(browser):
    page = Playground.visit(browser, SITE)
    resize(browser, 1300, 700)
    assert not page.script("return isSecureContext")
    page.load_main(TWICE)
    page.click("Run")
    page.answer("21")
    assert page.verdict() == "Finished"
    assert page.console() == "21\n42"
    Steps.open(page).wait_for_line("System.out.print")
    page.click("Share")
    assert page.get("#notice input").get_property("value").startswith(f"{SITE}#p=")
    page.example("Classes and a failing test")
    page.run("Test")
    assert page.get("#tests .failed").is_displayed()
    page.example("A window with Swing")
    page.click("Run")
    page.wait_for(".window", "Kaleidoscope")
    assert page.run("Stop") == "Stopped"


def test_an_embedded_playground_runs(browser):
    browser.get(f"{SITE}courses/{'0' * 32}")
    View(browser).script("""const element = document.createElement('java-playground');
        element.textContent = 'public class A { public String run() { return "embedded"; } }';
        const script = document.createElement('script');
        Object.assign(script, {type: 'module', src: '/pages/embed.js'});
        document.body.prepend(element, script)""")
    page = Playground(browser, "java-playground")
    assert page.run() == "Finished"
    assert page.console() == "embedded\n"


def test_the_dashboard_shows_the_leader(browser):
    assert "lead" in Dashboard.visit(browser, SITE).rows().values()


def test_a_student_solves_a_courses_exercise_in_a_small_page_and_the_teacher_reads_it(browser, url):
    client = Client(url.rstrip("/"))
    name = uuid.uuid4().hex
    course = client.courses.create(name).id
    exercise = client.exercises.publish(name, build_version(), course=name).id
    client.courses.enrol(course, [Enrolment(id="ann")])
    (member,) = client.courses.table(course).students
    browser.get(f"{SITE}courses/{course}#{member.credential}")
    resize(browser, 967, 408)
    View(browser).click("Twice")
    page = ExercisePage(browser)
    page.get(".cm-line").click()
    page.chord(Keys.CONTROL, "a")
    insert(page, f"class Main {{ public static void main(String[] a) {{ {TWICE} }} }}")
    page.press(Keys.ENTER * 20)
    page.wait_for("#summary", "No problems")
    before = page.measure_editor()
    assert before["cursor"]
    assert before["lines"] >= 10
    page.press("1")
    page.get("#problems .error")
    assert page.measure_editor() == before
    page.press(Keys.BACKSPACE)
    page.click("Run")
    page.answer("4")
    assert page.verdict() == "Finished"
    after = page.measure_editor()
    assert after["cursor"]
    assert after["lines"] >= 6
    page.wait_for("#draft-state", "Draft saved")
    page.click("Submit")
    page.wait_for("#points", "2 of 2 points")

    resize(browser, 1300, 700)
    page = TeacherPage.open(browser, SITE, client.exercises.open(exercise).credential)
    assert page.column("Grade") == ["2 / 2"]
    page.click("Rules")
    page.fill(attempts="3")
    page.wait_for("#rules", "3")
    page.click("ann")
    page.wait_for(".cm-content", TWICE)
