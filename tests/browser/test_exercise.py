"""The students' page of an exercise."""

from __future__ import annotations

import json
import re
import shutil
import uuid
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import quote

import attrs
import pytest
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment, RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from cluster.teaching.scoring.published.version import PublicFile
from tests.browser.conftest import REBOUND
from tests.browser.pages import ExercisePage, View, resize
from tests.browser.proxy import MANUAL
from tests.support.folders import made
from tests.support.programs.loops import UNPROVABLE_LOOP
from tests.support.teaching.exercise_world import build_version
from tests.support.teaching.faulty_versions import ASSIGNMENT, BOUNDARY, write_suite

BANK = Path(__file__).parents[2] / "examples/bank"
STARTER = (BANK / "Account.java").read_text()
HOSTILE = "<img src=x onerror=alert(1)>"
TWICE = """class Main { public static void main(String[] a) {
    System.out.print(%s * new java.util.Scanner(System.in).nextInt()); } }"""


@attrs.frozen
class Course:
    """A published exercise, with the links of its two students."""

    teacher: object
    id: str
    students: tuple
    links: list[str]
    practice: str

    def change(self, **rules):
        self.teacher.change(self.id, RulesAsked(**rules))


def publish(url, version=None, name="Ann Lee", title="", **rules):
    gateway = url.rstrip("/")
    teacher = Client(gateway).exercises
    asked = RulesAsked(practice=True, **rules)
    exercise = teacher.publish(title or uuid.uuid4().hex, version or build_version(), asked)
    students = teacher.enrol(exercise.id, [Enrolment(id="ann", name=name), Enrolment(id="bob")])
    credentials = [*(each.credential for each in students), exercise.practice_credential]
    *links, practice = (str(Link(gateway, exercise.id, each)) for each in credentials)
    return Course(teacher, exercise.id, students, links, practice)


def test_a_student_runs_submits_twice_and_restores_an_attempt(browser, url):
    course = publish(url, Client(url.rstrip("/")).prepare_exercise(BANK)[0], attempts=2)
    page = ExercisePage.open(browser, course.links[0])
    assert page.tabs() == ["Account.java", "Overdraft.java (read-only)"]
    assert not page.all("#step"), "a trace could reveal the tests"
    assert "Complete the class Account." in page.text("#statement")
    assert (page.run(), page.console()) == ("Finished", "The balance is 30\n")
    page.paste(STARTER.replace("// Your code.", "balance -= new Overdraft(1).missing;"))
    page.wait_for("#problems", "variable missing")
    page.click("Submit")
    assert "one of your 2 remaining attempts. Your code has compile errors." in page.text("dialog")
    page.click("Submit now")
    page.wait_for("#compiler", "Account.java:13: error")

    page.paste(STARTER.replace("// Your code.", "balance -= amount;"))
    page.click("Submit")
    page.click("Submit now")
    page.wait_for("#points", "6 of 10 points")
    assert page.texts("#tests .failed b") == page.texts("#tests b")[:2]
    assert page.texts("#tests .failed:has(.tag)") == ["negativeAmountIsRefusedfailedhidden"]
    assert page.text("#tests .share") == "", "the total is scaled, so a test's own point would confuse"
    page.wait_for("#banner", "no attempts left")
    page.wait_for("#rules", "Your grade6 of 10 points")
    assert not page.get("#submit").is_enabled()
    assert page.violations() == []

    resize(browser, 375, 667)
    page.click("Attempt 1")
    page.get("#compiler")
    assert not page.overflows()
    page.click("Restore this code")
    page.until(lambda: ".missing" in page.code(), "the editor has the first attempt")
    assert page.get("#run").is_displayed()
    page.click("Undo")
    page.until(lambda: "balance -= amount;" in page.code(), "the editor has the draft again")
    requested = page.script("return performance.getEntriesByType('resource').map(one => one.name)")
    stored = page.script("return JSON.stringify([localStorage, sessionStorage])")
    assert course.students[0].credential[-32:] not in f"{requested}{stored}"


@pytest.mark.lengthy
def test_the_page_names_the_files_of_an_attempt_that_it_does_not_use(browser, url):
    locked = PublicFile("rates.txt", b"2", locked=True)
    version = build_version()
    course = publish(url, attrs.evolve(version, files=(*version.files, locked)))
    student = StudentClient(course.links[0])
    student.wait(student.submit({"Main.java": TWICE % 2, "rates.txt": "3", "map.bin": b"\xff"}))
    page = ExercisePage.open(browser, course.links[0])
    page.wait_for("#notice", "map.bin")
    assert ("rates.txt" in page.text("#notice"), "Main.java" in page.text("#notice")) == (True, False)


def test_a_compile_error_is_the_whole_result_and_a_loop_is_shown_at_once(browser, url, tmp_path):
    tests = [{"stdin": f"{n}\n", "expected": f"{2 * n}"} for n in (1, 2, 3, 4711)]
    settings = {"tests": tests, "hidden": ["4"], "limits": {"cpu_s": 1}}
    files = {"Main.java": TWICE % 0, "solution/Main.java": TWICE % 2, "assignment.yml": json.dumps(settings)}
    course = publish(url, Client(url.rstrip("/")).prepare_exercise(made(tmp_path, **files))[0])
    page = ExercisePage.open(browser, course.links[0])
    page.paste(TWICE % "missing")
    page.click("Submit")
    page.wait_for("#compiler", "Main.java:2: error")
    assert "No test could run" in page.text("#result")
    assert not page.all("#tests")

    # The last test ends later than the others, even if all run in parallel.
    page.paste(f"""class Main {{ public static void main(String[] a) throws Exception {{
        Thread.sleep(new java.util.Scanner(System.in).nextInt() / 3); {UNPROVABLE_LOOP} }} }}""")
    page.click("Submit")
    page.wait_for("#result .state", "It was stopped at Main.java:2")
    page.wait_for("#points", "0 of 4 points")
    assert page.texts("#tests b") == ["input: 1", "input: 2", "input: 3", "4"]
    assert page.texts("#tests .link") == ["Main.java:2"] * 3
    assert page.text("#tests").count("input: 1") == 1
    page.get("#tests .link").click()
    assert page.cursor_line()[1].startswith("Thread.sleep")
    assert page.violations() == []


def test_a_broken_rule_is_a_part_of_the_score_and_links_to_its_line(browser, url, tmp_path):
    shutil.copytree(BANK, tmp_path / "bank")
    with (tmp_path / "bank/assignment.yml").open("a") as settings:
        settings.write(f"rules: [{{forbid: java.lang.Math.abs, penalty: 1, message: {HOSTILE}}}]\n")
    course = publish(url, Client(url.rstrip("/")).prepare_exercise(tmp_path / "bank")[0])
    page = ExercisePage.open(browser, course.practice)
    page.paste(STARTER.replace("// Your code.", "balance -= Math.abs(amount);"))
    page.click("Submit")
    page.wait_for("#points", "4 of 10 points")
    assert page.texts("#parts .test-head > *") == ["Code rules", "1 forbidden use", "penalty of weight 1"]
    assert page.text("#parts li li") == f"Account.java:13 java.lang.Math.abs is not allowed: {HOSTILE}"
    assert page.text("#parts button") == "Account.java:13"
    assert page.violations() == []


def test_a_student_runs_tests_with_the_starter_code_and_submits_them(browser, url, tmp_path):
    stub = "package shop; public class Price { public static int total(int count) { return 7; } }"
    made(tmp_path, **ASSIGNMENT, **{"Price.java": stub, "PriceTest.java": write_suite()})
    course = publish(url, Client(url.rstrip("/")).prepare_exercise(tmp_path)[0])
    page = ExercisePage.open(browser, course.practice)
    page.click("PriceTest.java")
    page.paste(write_suite(BOUNDARY))
    assert page.run("Test") == "0 of 1 test passed"
    page.click("Submit")
    page.wait_for("#points", "1 of 2 points")
    assert "Missed: unchecked" in page.text("#parts")


def test_each_student_has_a_draft_that_gets_the_files_of_a_new_version(browser, url):
    name, version = uuid.uuid4().hex, build_version()
    given = PublicFile("Given.java", b"class Given { }", locked=True)
    course = publish(url, attrs.evolve(version, files=(*version.files, given)), title=name)
    ExercisePage.open(browser, course.links[0]).paste("class Main { int draft; }")
    assert ExercisePage.open(browser, course.links[1]).code() == "class Main { }"
    added = attrs.evolve(given, content=b"class Given { int newer; }"), PublicFile("New.java", b"", False)
    course.teacher.publish(name, attrs.evolve(version, files=(*version.files, *added)))
    page = ExercisePage.open(browser, course.links[0])
    assert (page.code(), page.tabs()[1]) == ("class Main { int draft; }", "New.java")
    page.click("Given.java")
    assert "newer" in page.code()


def test_a_submission_is_retried_with_its_key_and_uses_one_attempt(browser, url):
    course = publish(url)
    page = ExercisePage.open(browser, course.links[0])
    page.paste(TWICE % 2)
    page.script("""const real = fetch; window.keys = [];
        const resumed = new Promise(resolve => { window.resume = resolve });
        window.fetch = async (url, options) => {
            const key = options.headers['Idempotency-Key'];
            if (key && keys.push(key) === 2) return new Response('a proxy', {status: 503});
            if (key && keys.length === 3) await resumed;
            const response = await real(url, options);
            if (key && keys.length === 1) throw new TypeError('the response was lost');
            return response;
        }""")
    page.click("Submit")
    page.wait_for("#result", "Still submitting")
    page.script("resume()")
    page.wait_for("#points", "2 of 2 points")
    keys = page.script("return keys")
    assert (len(keys), len(set(keys)), course.teacher.students(course.id)[0].attempts) == (3, 1, 1)
    assert page.texts("#tests .share") == ["1 / 1", "1 / 1"]


def test_unconfirmed_work_is_sent_again_with_its_receipt_after_the_deadline(browser, url):
    course = publish(url)
    page = ExercisePage.open(browser, course.links[0])
    page.script("""const real = fetch; window.receipts = {draft: [], attempts: []};
        window.fetch = async (url, {method, headers, ...rest}) => {
            const kind = new URL(url).pathname.split('/').at(-1);
            if (!receipts[kind]) return real(url, {method, headers, ...rest});
            if (rest.body) receipts[kind].push(headers['Arrival-Receipt'] ?? null);
            const proof = rest.body && {'Arrival-Receipt': kind};
            return new Response('down', {status: 503, headers: {'Retry-After': '999', ...proof}});
        };
        dispatchEvent(new Event('focus'))""")
    page.paste(TWICE % 2)
    course.teacher.change(course.id, RulesAsked(deadline=datetime(2020, 1, 1, tzinfo=UTC)))
    page.click("Submit")
    page.wait_for("#playground, main", "The deadline has passed")
    page.click("Submit")
    expected = [[None, "draft"], [None, "attempts"]]
    script = "return [receipts.draft.slice(0, 2), receipts.attempts]"
    page.until(lambda: page.script(script) == expected, "both are sent again with their receipts")


def test_a_pending_attempt_is_polled_and_an_ungraded_one_explained(browser, url):
    page = ExercisePage.open(browser, publish(url).links[0])
    pending = {"number": 1, "created": "2027-01-01T00:00:00Z", "status": "pending", "result": None}
    result = {"points": None, "message": "submit it again", "compiler": ""}
    ungraded = pending | {"status": "ungraded", "result": result}
    script = """const real = fetch; window.attempt = arguments[0];
        window.fetch = async (url, options) => `${url}`.includes('/attempts') ? Response.json(attempt) : real(url, options)"""  # noqa: E501 (JavaScript)
    page.script(script, pending)
    page.click("Submit")
    page.wait_for("#result", "Your submission is stored.")
    page.script("window.attempt = arguments[0]", ungraded)
    page.wait_for("#result", "Not gradedSubmit it again.")


def test_the_element_works_on_an_unlisted_site_without_cookies_and_storage(strict_browser, sites, url):
    (example,) = (
        one for one in re.findall(r"```html\n(.*?)```", MANUAL.read_text(), re.DOTALL) if "exercise=" in one
    )
    link = publish(url).links[0]
    body = re.sub('exercise="[^"]*"', f'exercise="{link}"', example).replace("https://java.example.org/", url)
    browser, site = strict_browser, sites[1].replace("127.0.0.1", REBOUND)

    def is_loaded():
        """The driver loses a frame that it has entered before the frame moved to a process of its own."""
        browser.switch_to.default_content()
        View(browser, "java-playground").get("iframe").apply(browser.switch_to.frame)
        return ExercisePage(browser).all("#submit")

    def enter():
        browser.get(f"{site}/?{quote(body)}")
        View(browser).until(is_loaded, "the frame shows the exercise")
        return ExercisePage(browser)

    page = enter()
    page.paste(TWICE % 2)
    page.wait_for("#draft-state", "Draft saved")
    page.click("Run")
    page.answer("21")
    assert (page.verdict(), page.console()) == ("Finished", "21\n42")
    page.click("Submit")
    page.wait_for("#points", "2 of 2 points")
    assert enter().code() == TWICE % 2


def test_practice_works_without_websockets_and_completes_names(browser, url):
    page = ExercisePage.open(browser, publish(url).practice)
    page.script("window.WebSocket = class { constructor() { setTimeout(() => this.onclose()) } }")
    page.paste('class Main { public static void main(String[] a) { System.out.print("hi"); } }')
    assert (page.run(), page.console()) == ("Finished", "hi")
    page.click("Submit")
    page.wait_for("#points", "0 of 2 points")
    assert ("not recorded" in page.text("#rules"), page.text("#attempts")) == (True, "")
    page.paste("class Main { void f(String s) { s.isE")
    page.wait_for("#summary", "error")
    page.chord(Keys.CONTROL, Keys.SPACE)
    page.complete("isEmpty", accept=False)


def test_statements_names_and_output_stay_text(browser, url):
    statement = (
        f"{HOSTILE}<script>alert(1)</script>\n\n[a](javascript:alert(1)) [b](#x) [c](https://example.org/) "
        f"![d](https://example.org/d.png)\n\n| `{HOSTILE}` |\n| --: |\n| 1 |\n\n```\n{'wide ' * 99}\n```"
    )
    course = publish(url, build_version(statement, HOSTILE), name=HOSTILE)
    page = ExercisePage.open(browser, course.links[0])
    assert page.text("#statement").count(HOSTILE) == 2
    assert View(browser).texts("#title, #student") == [HOSTILE] * 2
    links = page.script("return [...root.querySelectorAll('#statement a[href]')].map(a => [a.href, a.rel])")
    assert links == [[f"https://example.org/{each}", "noopener noreferrer"] for each in ("", "d.png")]
    resize(browser, 375, 667)
    assert not page.overflows()
    resize(browser, 1300, 800)
    page.paste(
        f"class Main {{ public static void main(String[] a) {{ System.out.print({json.dumps(HOSTILE)}); }} }}"
    )
    assert (page.run(), page.console()) == ("Finished", HOSTILE)
    page.click("Submit")
    page.wait_for("#tests", "<img")
    assert page.all("#side :is(img, script), #output img") + browser.find_elements(By.TAG_NAME, "img") == []


def test_the_page_says_why_a_student_cannot_work(browser, url):
    now = datetime.now(UTC)
    course = publish(url, opens=now + timedelta(days=1))
    link = course.links[0]
    for address, text in (
        (link.partition("#")[0], "This link is incomplete"),
        (link[:-32] + "x" * 32, "No accessThis link is not valid"),
        (link, "Not open yetThis exercise opens on"),
    ):
        ExercisePage.open(browser, address, ".state").wait_for(".state", text)
    course.change(opens=None, deadline=now)
    page = ExercisePage.open(browser, link)
    assert ("deadline has passed" in page.text("#banner"), page.get("#submit").is_enabled()) == (True, False)
    course.change(closed=True, deadline=None)
    page = ExercisePage.open(browser, link)
    assert ("is closed" in page.text("#banner"), page.run()) == (True, "Not allowed")
    course.change(closed=False)
    page = ExercisePage.open(browser, link)
    course.teacher.revoke(course.id, course.students[0].number)
    assert (page.run(), page.all("dialog")) == ("Not allowed", [])
    page.click("Submit")
    page.wait_for("#result", "Not submitted")
    page.wait_for("#banner", "ask your teacher for a new one. To keep your code")
