"""An exam is not open by accident: the dialogs say who can see an exercise, and take its opening time."""

from __future__ import annotations

from selenium.webdriver.common.keys import Keys

from cluster.client import Client
from cluster.teaching.api.exercises import Enrolment
from cluster.teaching.client.exercises import Link, StudentClient
from tests.browser.accessibility import list_barriers
from tests.browser.authors import AuthorPage
from tests.browser.conftest import TOOL
from tests.browser.pages import View
from tests.support.names import make_unique_name
from tests.support.network.lti_platform import INSTRUCTOR
from tests.support.teaching.exercise_world import build_version


def open_later(page):
    page.script(
        "const field = root.querySelector('#field-opens'); field.value = '2099-01-15T09:00';"
        "field.dispatchEvent(new Event('input', { bubbles: true }))"
    )
    page.wait_for("#audience", "only the title until")


def test_publish_says_who_can_see_an_exam_and_keeps_it_closed(browser, url, platform):
    gateway, name = url.rstrip("/"), make_unique_name()
    client = Client(gateway)
    course = client.courses.create(name)
    client.courses.enrol(course.id, [Enrolment("ann"), Enrolment("bob")])
    page = AuthorPage.start(browser, url)
    page.begin("Input and output")
    page.click("Publish")
    page.wait_for("#audience", "Anyone with the practice link can see it at once.")
    page.type("#field-name", name)
    page.choose("#field-course", name)
    page.wait_for("#audience", f"The 2 students of {name} can see it at once.")
    assert "Nobody in a learning platform" in page.text("dialog")
    assert list_barriers(page) == []
    open_later(page)
    page.click("Publish now")
    page.wait_for("dialog h2", "is published")
    assert "at once" not in page.text("#audience")
    exercise = client.exercises.find(name).id
    student = StudentClient(str(Link(gateway, exercise, client.exercises.students(exercise)[0].credential)))
    assert (student.view().statement, student.view().files) == ("", ())

    page.click("Offer…")
    page.wait_for("#audience", "students who open its activity can see only the title")
    code = page.value("#field-code")
    form = platform.launch(gateway, None, "t", role=INSTRUCTOR, course=name)[2].replace(TOOL, gateway)
    browser.get(f"{url}lti/login")
    launch = View(browser)
    # Only a platform's signed launch leads to this form, whose page has the same style sheets.
    launch.script("root.querySelector('main').outerHTML = arguments[0].match(/<main.*main>/s)[0]", form)
    launch.get("[name=code]").send_keys(code, Keys.ENTER)
    launch.wait_for("table", name)
    assert launch.texts("button") == ["Add", "Continue"]


def test_an_exercise_is_added_to_a_course_with_an_opening_time(browser, url):
    name = make_unique_name()
    client = Client(url.rstrip("/"))
    client.courses.create(f"course {name}")
    exercise = client.exercises.publish(name, build_version()).id
    page = AuthorPage.start(browser, url)
    page.click(f"course {name}")
    page.click("Add an exercise")
    page.choose("#field-exercise", f"Twice ({name})")
    page.wait_for("#audience", "can see it at once")
    open_later(page)
    page.click("Add")
    (course,) = page.until(lambda: client.exercises.get(exercise).courses, "the course has the exercise")
    assert course.rules.opens.year == 2099
