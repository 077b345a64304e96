"""Whether programs start with a data file that has the name of an output file."""

import pytest

from cluster.teaching.assignments.steps.leftover_outputs import withhold_leftovers
from tests.support.teaching.fake_solution import finish, prepare

INPUTS = {"1.in": "a\n", "2.in": "b\n"}
OUTPUTS = {"1.out": "a\n", "2.out": "b\n"}
LISTED = "files: [plan.txt]"
LEFTOVER = {"leave_out": ["plan.txt"]}
GIVEN = {"confirmed": ["programs update plan.txt"]}


def overwrite(case, files):
    message = b"Replaced" if "plan.txt" in files else b"Created"
    files["plan.txt"] = case.stdin
    return message


def append(case, files):
    files["plan.txt"] = files.get("plan.txt", b"") + case.stdin


def update(case, files):
    files["plan.txt"] += case.stdin


def create_if_missing(case, files):
    files.setdefault("plan.txt", case.stdin)


@pytest.mark.parametrize(
    ("program", "content", "outputs", "settings", "is_given", "is_doubt"),
    [
        (overwrite, "a\n", {}, "", False, False),
        (overwrite, "A\n", {}, "", False, False),
        (overwrite, "A\n", OUTPUTS, "", False, False),
        (overwrite, "A\n", OUTPUTS, LISTED, True, False),
        (append, "b\na\nb\n", {}, "", False, False),
        (append, "old\n", OUTPUTS, "", False, False),
        (create_if_missing, "a\n", {}, "", False, False),
        (append, "start\n", {}, "", True, True),
        (append, "a\n", {}, LISTED, True, False),
        (append, "a\n", {"1.out": "a\na\n"}, "", True, False),
        (update, "a\n", {}, "", True, False),
        (None, "a\n", OUTPUTS, "", False, False),
        (None, "a\n", OUTPUTS, LISTED, True, False),
        (None, "start\n", OUTPUTS, "", True, True),
        (None, "start\n", {"1.out": "start\na", "2.out": "start\nb"}, "", True, True),
    ],
)
def test_a_leftover_is_withheld_and_a_file_to_update_is_given(
    tmp_path, program, content, outputs, settings, is_given, is_doubt
):
    files = INPUTS | outputs | {"plan.txt": content}
    assignment = finish(
        withhold_leftovers(*prepare(tmp_path, program, files, f"output_file: plan.txt\n{settings}"))
    )
    assert bool(assignment.data) == is_given
    assert [[each.settings for each in doubt.answers] for doubt in assignment.warnings] == [
        [GIVEN, LEFTOVER]
    ] * is_doubt
