"""The page's route reads spreadsheets in a real, sealed reader."""

import base64

import pytest

from tests.support.teaching.exercise_world import ExerciseWorld
from tests.support.teaching.readers import attach_readers
from tests.support.teaching.spreadsheets import SAVED, SAVED_STUDENTS

pytestmark = pytest.mark.exhaustive


def plan(data, **fields):
    world = ExerciseWorld()
    attach_readers(world.gateway)
    course = world.call("POST", "/v1/courses", "ann", {"name": "cs1"})[1]["id"]
    body = {"data": base64.b64encode(data).decode(), **fields}
    return world.call("POST", f"/v1/courses/{course}/class-lists", "ann", body)


@pytest.mark.parametrize("file", SAVED, ids=lambda file: file.suffix)
def test_spreadsheet_gives_the_students_of_its_open_sheet(file):
    status, found = plan(file.read_bytes())
    assert status == 200
    assert [(each["id"], each["name"]) for each in found["students"]] == SAVED_STUDENTS
    assert (found["sheet"], found["other_sheets"], found["name_columns"]) == ("2027", ["2026"], ["Name"])


def test_damaged_spreadsheet_is_the_teachers_to_correct():
    assert plan(SAVED[-1].read_bytes()[:2000])[0] == 422
