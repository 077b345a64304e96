"""The invitations that a page lists, and the room for a course's controls."""

from __future__ import annotations

import uuid

import pytest

from tests.browser.authors import AuthorPage
from tests.browser.pages import View, resize
from tests.browser.students import Class
from tests.support.teaching.exercise_world import build_version

pytestmark = pytest.mark.lengthy


def list_invited(page):
    page.click("Invite")
    page.get("#invitations li")
    names = [text.partition(":")[0] for text in page.texts("#invitations span")]
    page.click("Cancel")
    return names


def test_invite_lists_every_link_that_opens_the_page(browser, url):
    group, other = Class.create(url), Class.create(url)
    client = group.client
    second = client.exercises.publish(uuid.uuid4().hex, build_version(), course=group.name).id
    client.courses.open(group.course, name="course")
    client.exercises.open(group.exercise, name="exercise")
    client.exercises.open(second, name="second")
    client.courses.open(other.course, name="other course")
    client.exercises.open(other.exercise, name="other exercise")
    page = AuthorPage.start(browser, url)
    page.click(group.name)
    assert list_invited(page) == ["course", "exercise", "second"]
    page.click("1Twice")
    page.get("#rule-actions")
    assert list_invited(page) == ["course", "exercise"]
    page.script("history.replaceState({scope: '', exercise: arguments[0]}, '')", group.exercise)
    browser.refresh()
    assert list_invited(page) == ["course", "exercise"]


def test_the_toolbar_of_a_course_has_one_line_on_a_laptop(browser, url):
    group = Class.create(url)
    resize(browser, 1280, 800)
    page = AuthorPage.start(browser, url)
    page.click(group.name)
    page.get("#course-actions button")
    script = """return [...root.querySelectorAll('#toolbar > button, #course-actions > button')]
        .map(one => one.getBoundingClientRect().top)"""
    assert len(set(page.script(script))) == 1


@pytest.mark.usefixtures("phone")
def test_the_header_has_targets_for_a_finger(browser, url):
    group = Class.create(url)
    member = group.client.courses.table(group.course).students[0]
    browser.get(f"{url}courses/{group.course}#{member.credential}")
    document = View(browser)
    document.click("Twice")
    document.get("#course-link")
    AuthorPage(browser).get("#submit")
    boxes = [
        document.get(f"#{name}").apply(lambda one: one.rect) for name in ("course-link", "theme", "sign-out")
    ]
    assert min(min(box["width"], box["height"]) for box in boxes) >= 44
    assert boxes[2]["x"] - boxes[1]["x"] - boxes[1]["width"] >= 8
    assert not document.overflows()
    assert document.violations() == []
