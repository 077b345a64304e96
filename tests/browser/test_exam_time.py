"""The time that is left in an exam, and extra time."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta

import pytest

from cluster.api.exercises import RulesAsked
from cluster.api.gradebook import AdjustmentsAsked
from tests.browser.accessibility import Listener, list_barriers
from tests.browser.pages import ExercisePage, resize
from tests.browser.students import Class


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
            if (options.body?.includes('"dry_run":false') && ++saves === 2) throw new TypeError('lost');
            return response;
        }""")
    page.click("Save")
    page.wait_for("dialog [role=alert]", "Cy (cy): The server can't be reached. Already extended: 1 student.")
    page.click("Save")
    page.wait_for("#notice", "2 students got 15 extra minutes.")
    extra = [group.details(each).rules.deadline - deadline for each in ("ann", "bob", "cy")]
    assert extra == [timedelta(minutes=each) for each in (15, 0, 20)]
