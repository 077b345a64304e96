"""The empty folders with which programs start."""

import pytest

from cluster.teaching.assignments.empty_folders import drop_filled_folders
from cluster.teaching.assignments.steps.output_folders import add_output_folders
from tests.support.teaching.fake_solution import finish, prepare

SETTING = "output_file: reports/plan.txt"
KEPT = {"reports/.gitkeep": ""}


def write_anyway(_case, files):
    files["reports/plan.txt"] = b"30"


def need_folder(case, files):
    if "reports/" in files:
        write_anyway(case, files)


def create_folder(case, files):
    if "reports/" not in files:
        write_anyway(case, files)


def announce_folder(case, files):
    write_anyway(case, files)
    return b"exists" if "reports/" in files else b"30"


@pytest.mark.parametrize(
    ("program", "files", "settings", "folders"),
    [
        (None, KEPT, SETTING, ("reports",)),
        (None, {"reports/plan.txt": "30"}, SETTING, ("reports",)),
        (None, KEPT, f"{SETTING}\nleave_out: [reports]", ()),
        (write_anyway, KEPT, SETTING, ("reports",)),
        (write_anyway, {}, SETTING, ()),
        (need_folder, {}, SETTING, ("reports",)),
        (create_folder, KEPT, SETTING, ()),
        (announce_folder, KEPT, "output_file: [reports/plan.txt, stdout]", ()),
        (need_folder, KEPT, "", ("reports",)),
        (write_anyway, KEPT, "", ("reports",)),
    ],
)
def test_a_folder_exists_as_in_the_assignment_unless_the_solution_needs_the_opposite(
    tmp_path, program, files, settings, folders
):
    assignment, solution = prepare(tmp_path, program, files | {"1.in": "reports", "1.out": "30"}, settings)
    assert finish(add_output_folders(assignment, solution)).output_folders == folders


def test_a_folder_that_a_given_file_creates_needs_no_placeholder(tmp_path):
    files = {"1.in": "20", "1.out": "30", "reports/plan.txt": "given"}
    assignment = finish(add_output_folders(*prepare(tmp_path, write_anyway, files, SETTING)))
    assert drop_filled_folders(assignment).output_folders == ()
