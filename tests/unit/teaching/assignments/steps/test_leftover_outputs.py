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
    ("program", "content", "outputs", "settings", "is_given", "likeliest"),
    [
        (overwrite, "a\n", {}, "", False, None),
        (overwrite, "A\n", {}, "", False, None),
        (overwrite, "A\n", OUTPUTS, "", False, None),
        (overwrite, "A\n", OUTPUTS, LISTED, True, None),
        (append, "b\na\nb\n", {}, "", False, None),
        (append, "old\n", OUTPUTS, "", False, None),
        (create_if_missing, "a\n", {}, "", False, None),
        (append, "start\n", {}, "", True, GIVEN),
        (append, "a\n", {}, LISTED, True, None),
        (append, "a\n", {"1.out": "a\na\n"}, "", True, None),
        (update, "a\n", {}, "", True, None),
        (None, "a\n", OUTPUTS, "", False, None),
        (None, "a\n", OUTPUTS, LISTED, True, None),
        (None, "start\n", OUTPUTS, "", True, LEFTOVER),
        (None, "start\n", {"1.out": "start\na", "2.out": "start\nb"}, "", True, GIVEN),
    ],
)
def test_a_leftover_is_withheld_and_a_file_to_update_is_given(
    tmp_path, program, content, outputs, settings, is_given, likeliest
):
    files = INPUTS | outputs | {"plan.txt": content}
    assignment = finish(
        withhold_leftovers(*prepare(tmp_path, program, files, f"output_file: plan.txt\n{settings}"))
    )
    assert bool(assignment.data) == is_given
    assert [doubt.answers[0].settings for doubt in assignment.warnings] == ([likeliest] if likeliest else [])
