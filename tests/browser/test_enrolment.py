"""The teacher's page asks before it gives out a known student's link, or readmits a dropped student."""

from __future__ import annotations

import pytest
from selenium.webdriver.common.keys import Keys

from tests.browser.authors import AuthorPage
from tests.browser.students import Class
from tests.support.teaching.spreadsheets import SAVED


@pytest.fixture
def group(url):
    return Class.create(url, names={"ann": "Ann Lee", "bo": "Bo Kim"})


def open_course(browser, cluster, group):
    page = AuthorPage.start(browser, group.url, cluster.token)
    page.click(group.name)
    page.wait_for("table", "Ann Lee")
    return page


def list_students(group):
    return {each.id: each for each in group.client.courses.table(group.course).students}


def answer(page, label):
    next(each for each in page.all("dialog fieldset label") if each.text == label).click()


def enrol(page, identifier, name):
    page.click("Class")
    page.click("Enrol a student…")
    page.press(identifier, Keys.TAB, name, Keys.ENTER)


def test_enrolling_a_student_with_a_used_id_gives_no_link_without_a_confirmation(browser, cluster, group):
    before = list_students(group)
    page = open_course(browser, cluster, group)
    enrol(page, "ANN", "Eva Lee")
    page.wait_for("dialog legend", "The ID ANN was Ann Lee, and is now Eva Lee. Is this the same person?")
    assert page.violations() == []
    answer(page, "Another person")
    page.click("Enrol")
    page.wait_for("dialog [role=alert]", "use another ID")
    assert (page.all("#field-link"), list_students(group)) == ([], before)

    answer(page, "The same person")
    page.click("Enrol")
    page.wait_for("dialog h2", "Eva Lee (ANN) was enrolled already")
    assert page.value("#field-link").endswith(before["ann"].credential)
    page.click("Close")

    enrol(page, "kim", "Bo Kim")
    page.wait_for("dialog legend", "Bo Kim had the ID bo")
    answer(page, "Another person")
    page.click("Enrol")
    page.wait_for("dialog h2", "Bo Kim (kim) is enrolled")
    assert list_students(group)["bo"] == before["bo"]


def test_the_preview_names_the_sheet_and_takes_the_chosen_columns(browser, cluster, group):
    page = open_course(browser, cluster, group)
    page.click("Add students")
    page.get("#field-file").send_keys(str(SAVED[0]))
    page.click("Continue")
    page.wait_for("#sheet", "2027")
    page.wait_for("dialog legend", "Bo Kim had the ID bo, and now has 007")

    page.get("#field-list").send_keys("Roe,Dan,droe\nPoe,Eva,epoe")
    page.click("Continue")
    page.choose("#field-column", "Column 3")
    page.choose("#field-names", "Column 2")
    page.choose("#field-last-names", "Column 1")
    page.click("Continue")
    page.wait_for("#preview", "Dan Roe (droe)")
    assert (page.all("#sheet"), page.violations()) == ([], [])
    page.click("Continue")
    page.wait_for("dialog h2", "Links of")
    assert list_students(group)["epoe"].name == "Eva Poe"


@pytest.mark.lengthy
def test_the_middle_names_of_a_list_can_be_left_out(browser, cluster, group):
    page = open_course(browser, cluster, group)
    page.click("Add students")
    page.get("#field-list").send_keys("Login,Last name,First name,Middle name\ndroe,Roe,Dan,Lee")
    page.click("Continue")
    page.wait_for("#preview", "Dan Lee Roe (droe)")
    page.choose("#field-middle-names", "None")
    page.click("Continue")
    page.wait_for("#preview", "Dan Roe (droe)")


@pytest.mark.lengthy
def test_a_pasted_list_readmits_a_dropped_student_only_with_a_confirmation(browser, cluster, group):
    group.client.courses.change_students(group.course, "drop", ["bo"])
    page = open_course(browser, cluster, group)
    for choice, ids in (("Leave dropped", ["ann", "cy"]), ("Readmit", ["ann", "bo", "cy"])):
        page.click("Add students")
        page.get("#field-list").send_keys("Name,Login\nAnn Lee,ann\nBo Kim,bo\nCy Roe,cy")
        page.click("Continue")
        page.wait_for("dialog legend", "You have dropped Bo Kim (bo). Readmit this student?")
        assert page.text("#preview") == "", "the numbers depend on the answer"
        answer(page, choice)
        page.click("Continue")
        page.wait_for("dialog", f"{len(ids)} students")
        page.click("Continue")
        page.wait_for("dialog h2", "Links of")
        page.click("Close")
        assert [*list_students(group)] == ids
