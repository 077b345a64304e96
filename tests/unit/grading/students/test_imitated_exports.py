"""Files that a student has named as a learning platform would."""

import pytest

from cluster.grading.students.submissions import find_submissions
from tests.support.grading_submissions import BANK, folder

ANN = "Ann Lee_101_assignsubmission_file/Bank.java"


@pytest.mark.parametrize("name", ["x_assignsubmission_file_a.txt", "x_attempt_2026-01-31-08-00-00_a.txt"])
def test_file_named_for_another_platform_leaves_a_canvas_export_whole(tmp_path, name):
    files = {"ann_1001_5001_Bank.java": BANK, "bo_1002_5002_Bank.java": BANK, f"bo_1002_5003_{name}": ""}
    found, warnings = find_submissions([folder(tmp_path, files)])
    assert ([each.student.name for each in found], warnings) == (["ann", "bo"], [])


def test_blackboard_attempts_named_like_canvas_files_stay_attempts(tmp_path):
    names = (f"Sheet_3_12345_attempt_2026-01-0{day}-08-00-00_Bank.java" for day in (1, 2))
    (found,), _warnings = find_submissions([folder(tmp_path, dict.fromkeys(names, BANK))])
    assert (found.student.platform, found.student.login) == ("blackboard", "12345")


@pytest.mark.parametrize(("wrapper", "count"), [("", 0), ("bo/", 1)])
def test_second_submission_inside_another_folder_gets_a_warning(tmp_path, wrapper, count):
    folder(tmp_path, {f"export/{ANN}": BANK, f"late/{wrapper}{ANN}": BANK})
    _found, warnings = find_submissions([tmp_path / "export", tmp_path / "late"])
    assert ["late/bo has one of several submissions of Ann Lee" in each for each in warnings] == [
        True
    ] * count
