"""Whether programs start with a data file that has the name of an output file."""

import pytest

from cluster.teaching.assignments.steps.leftover_outputs import withhold_leftovers
from tests.support.fake_solution import finish, prepare

INPUTS = {"1.in": "a\n", "2.in": "b\n"}
OUTPUTS = {"1.out": "a\n", "2.out": "b\n"}
LISTED = "files: [plan.txt]"
WITHHELD = "programs do not get it: remove it"
UNCLEAR = "programs start with its text"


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
    ("program", "content", "outputs", "settings", "is_given", "warning"),
    [
        (overwrite, "a\n", {}, "", False, WITHHELD),
        (overwrite, "A\n", {}, "", False, "rename it to 1.plan.txt"),
        (overwrite, "A\n", OUTPUTS, "", False, WITHHELD),
        (overwrite, "A\n", OUTPUTS, LISTED, True, ""),
        (append, "b\na\nb\n", {}, "", False, WITHHELD),
        (append, "old\n", OUTPUTS, "", False, WITHHELD),
        (create_if_missing, "a\n", {}, "", False, WITHHELD),
        (append, "start\n", {}, "", True, UNCLEAR),
        (append, "a\n", {}, LISTED, True, ""),
        (append, "a\n", {"1.out": "a\na\n"}, "", True, ""),
        (update, "a\n", {}, "", True, ""),
        (None, "a\n", OUTPUTS, "", False, WITHHELD),
        (None, "a\n", OUTPUTS, LISTED, True, ""),
        (None, "start\n", OUTPUTS, "", True, UNCLEAR),
    ],
)
def test_a_leftover_is_withheld_and_a_file_to_update_is_given(
    tmp_path, program, content, outputs, settings, is_given, warning
):
    files = INPUTS | outputs | {"plan.txt": content}
    assignment = finish(
        withhold_leftovers(*prepare(tmp_path, program, files, f"output_file: plan.txt\n{settings}"))
    )
    assert bool(assignment.data) == is_given
    assert bool(assignment.warnings) == bool(warning)
    assert warning in "".join(assignment.warnings)
