"""The time that is left in an exam, extra time, and the end of an exam."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest
from selenium.webdriver.common.keys import Keys

from cluster.teaching.api.exercises import Enrolment, RulesAsked
from cluster.teaching.api.gradebook import AdjustmentsAsked, CourseRulesAsked, MarksAsked
from tests.browser.accessibility import Listener, list_barriers
from tests.browser.pages import ExercisePage, resize
from tests.browser.students import CONSTANT, Class
from tests.support.teaching.exam_world import PARTS, build_exam


def after(**duration):
    return datetime.now(UTC).replace(microsecond=0) + timedelta(**duration)


def refresh(page):
    page.script("document.dispatchEvent(new Event('visibilitychange'))")


def test_the_time_left_follows_the_gateways_clock_and_is_said_at_ten_and_two_minutes(browser, url):
    group = Class.create(url, deadline=after(days=2))
    page = ExercisePage.open(browser, group.link("ann"))
    page.script("const now = Date.now; Date.now = () => now() + 36e5")
    page.paste("class Main { int edited; }")
    page.wait_for("#saving", "Draft saved, not submitted")
    assert (page.text("#time-left"), page.text("#banner")) == ("", "")
    listener = Listener.start(page)
    for minutes, shown, warning in (
        (90, "1 h 30 min left", None),
        (10, "10 min left", "10 minutes left. Your code is not submitted."),
        (5, "5 min left", None),
        (2, "2 min left", "2 minutes left. Your code is not submitted."),
    ):
        group.client.exercises.change(group.exercise, RulesAsked(deadline=after(minutes=minutes, seconds=55)))
        refresh(page)
        (said,) = listener.wait_for("Submit by")
        assert page.text("#time-left") == shown
        assert said.endswith(warning) if warning else "left" not in said
    assert list_barriers(page) == []
    late = RulesAsked(deadline=after(hours=-1), late_until=after(minutes=90))
    group.client.exercises.change(group.exercise, late)
    resize(browser, 375, 667)
    refresh(page)
    page.wait_for("#time-left", "for late work")
    page.click("Task")
    assert not page.overflows()


def test_the_page_asks_more_often_only_for_ten_minutes_after_an_end(browser, url):
    page = ExercisePage.open(browser, Class.create(url).link("ann"))
    script = """const [student, minute] = arguments;
        const time = minutes => new Date(60000 * minutes).toISOString();
        const view = {student, now: time(0), rules: {deadline: time(60), late_until: time(120)}};
        return import('/pages/assignment.js').then(one => one.chooseRefreshDelay(view, 60000 * minute))"""
    delays = {minute: page.script(script, "Ann", minute) for minute in (0, 59.5, 60, 69, 70, 120, 130)}
    assert [delays[minute] for minute in (0, 59.5, 70, 130)] == [60_000, 30_100, 60_000, 60_000]
    assert all(9000 <= delays[minute] <= 13_000 for minute in (60, 69, 120))
    assert page.script(script, None, 60) == 60_000, "practice gets no extension"


@pytest.mark.lengthy
def test_the_end_is_said_and_an_extension_after_it_reaches_the_open_page(browser, url):
    group = Class.create(url, deadline=after(hours=1))
    page = ExercisePage.open(browser, group.link("ann"))
    listener = Listener.start(page)
    group.client.exercises.change(group.exercise, RulesAsked(deadline=after(seconds=4)))
    refresh(page)
    listener.wait_for("The deadline has passed")
    assert (page.get("#submit").is_enabled(), page.text("#time-left")) == (False, "")
    assert list_barriers(page) == []
    extension = AdjustmentsAsked(deadline=after(minutes=30))
    group.client.exercises.adjust(group.exercise, group.students["ann"].number, extension)
    listener.wait_for("Submit by")
    assert (page.get("#submit").is_enabled(), page.text("#time-left")) == (True, "29 min left")


def test_a_teacher_gives_several_students_extra_minutes_once_although_a_response_is_lost(browser, url):
    deadline = after(hours=1)
    group = Class.create(url, names={"ann": "Ann", "bob": "Bob", "cy": "Cy"}, deadline=deadline)
    extension = AdjustmentsAsked(deadline=deadline + timedelta(minutes=5))
    group.client.exercises.adjust(group.exercise, group.students["cy"].number, extension)
    page = group.open(browser)
    page.click("Extra time")
    page.fill(minutes="15")
    page.wait_for("dialog [role=alert]", "Students: choose at least one")
    assert list_barriers(page) == []
    for position in ("first", "last"):
        page.get(f"fieldset label:{position}-child").click()
    page.script("""const real = fetch; let saves = 0;
        window.fetch = async (url, options) => {
            const response = await real(url, options);
            if (options.body?.includes('"dry_run":false') && ++saves === 1) throw new TypeError('lost');
            return response;
        }""")
    page.click("Save")
    page.wait_for("dialog [role=alert]", "The server can't be reached")
    page.click("Save")
    page.wait_for("#notice", "2 students got 15 extra minutes.")
    extra = [group.details(each).rules.deadline - deadline for each in ("ann", "bob", "cy")]
    assert extra == [timedelta(minutes=each) for each in (15, 0, 20)]


def test_extra_time_before_an_exam_lists_only_the_running_term_and_warns_of_nothing(browser, url):
    group = Class.create(url, names={"bo": "Bo Kim"}, opens=after(hours=1), deadline=after(hours=2))
    courses = group.client.courses
    courses.archive(group.course)
    spring = courses.create(f"Spring {group.name}")
    group.client.exercises.change_course(group.exercise, spring.id, CourseRulesAsked())
    courses.enrol(spring.id, [Enrolment("bo", "Bo Kim")])
    page = group.open(browser)
    page.click("Extra time")
    page.click("Select all")
    assert page.texts("fieldset label") == [f"Bo Kim (bo), {spring.name}"]
    page.fill(minutes="5")
    page.wait_for("#notice", "1 student got 5 extra minutes.")


def test_submit_asks_again_if_the_deadline_passes_while_its_dialog_is_open(browser, url):
    rules = {"deadline": after(minutes=2), "late_until": after(hours=1), "late_penalty": 50, "attempts": 3}
    group = Class.create(url, **rules)
    page = ExercisePage.open(browser, group.link("ann"))
    page.click("Submit")
    page.wait_for("dialog", "a penalty of 50%")
    page.script("const now = performance.now.bind(performance); performance.now = () => now() + 18e4")
    page.click("Submit now")
    page.wait_for("dialog h2", "Submit late work?")
    page.click("Cancel")
    assert group.details("ann").attempts == ()


def test_submit_asks_about_a_deadline_that_was_just_moved_but_does_not_depend_on_the_gateways_answer(
    browser, url
):
    group = Class.create(url, deadline=after(hours=1), late_until=after(hours=2), late_penalty=50)
    page = ExercisePage.open(browser, group.link("ann"))
    page.script("""window.realFetch = fetch; window.submissions = 0;
        window.fetch = (url, options) => {
            if (String(url).includes('attempts?')) submissions++;
            return String(url).endsWith('v1/student') ? new Promise(() => {}) : realFetch(url, options);
        };""")
    page.script("const submit = root.querySelector('#submit'); submit.click(); submit.click()")
    page.wait_for("#result", "Attempt 1")
    assert page.script("window.fetch = realFetch; return submissions") == 1
    group.client.exercises.change(group.exercise, RulesAsked(deadline=after(minutes=-1)))
    # On a busy machine, the rules may take longer than the page waits for them.
    page.script("const set = setTimeout; window.setTimeout = (run, ms) => set(run, ms === 500 ? 2e4 : ms)")
    page.click("Submit")
    page.wait_for("dialog h2", "Submit late work?")
    page.click("Cancel")
    assert len(group.details("ann").attempts) == 1


def test_release_says_that_it_closes_an_exam_without_a_deadline(browser, url):
    group = Class.create(url, build_exam(1, sealed=True))
    page = group.open(browser)
    page.click("Release…")
    page.wait_for("#preview", "closes the exercise")
    page.click("Release now")
    page.wait_for("#rules", "no submissions from then on")
    page = ExercisePage.open(browser, group.link("ann"))
    page.wait_for("#banner", "its results were released")
    assert not page.get("#submit").is_enabled()


@pytest.mark.lengthy
def test_submit_warns_that_another_attempt_may_replace_the_marked_one(browser, url):
    group = Class.create(url, build_exam(1, manual=PARTS), release=after(hours=-1))
    group.submit("ann", CONSTANT)
    group.client.exercises.mark(group.exercise, group.students["ann"].number, 1, MarksAsked(0, points=PARTS))
    page = ExercisePage.open(browser, group.link("ann"))
    page.click("Submit")
    page.wait_for("dialog", "until it is marked")


def test_a_typed_comment_returns_after_escape_but_not_after_cancel(browser, url):
    page = Class.create(url).open(browser)
    page.click("Ann Lee")
    page.click("Points and comment")
    page.get("#field-comment").send_keys("Well argued", Keys.ESCAPE)
    for kept in ("Well argued", ""):
        page.until(lambda: not page.all("dialog"), "the dialog has closed")
        page.click("Points and comment")
        assert page.get("#field-comment").get_property("value") == kept
        page.click("Cancel")
