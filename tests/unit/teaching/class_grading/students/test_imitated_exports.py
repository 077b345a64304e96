"""Files and folders that a student has named as a learning platform or a project would."""

import pytest

from cluster.teaching.class_grading.students.submissions import find_submissions
from tests.support.teaching.grading_submissions import BANK, folder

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


BO = "Bo Kim_102_assignsubmission_file/Bank.java"


def find(top, names, *paths):
    folder(top, dict.fromkeys(names, BANK))
    return find_submissions([top / path for path in paths])[0]


def list_students(top, names, *paths):
    return [each.student.name for each in find(top, names, *paths)]


@pytest.mark.parametrize(
    "names",
    [
        (ANN, BO),
        ("leeann_1001_5001_Bank.java", "kimbo_1002_5002_Bank.java"),
        ("Lee_Ann_a_55/A.java", "Kim_Bo_b_56/A.java"),
    ],
)
def test_second_submission_inside_another_folder_is_a_doubt(tmp_path, names):
    files = [f"export/{names[0]}", "export/" + names[0].replace("1", "3").replace("5", "7")]
    found = find(tmp_path, [*files, *(f"late/again/{name}" for name in names)], "export", "late")
    (doubt,) = (doubt for each in found for doubt in each.doubts)
    assert (doubt.code, "late/again" in doubt.cause) == ("unclear_student", True)


@pytest.mark.parametrize("paths", [["export", "late"], ["."]])
@pytest.mark.parametrize("inside", [[ANN], [f"CS1-Bank-77/{ANN}"], [ANN, BO, "Bank.java"]])
def test_second_submission_inside_a_students_folder_is_a_doubt(tmp_path, inside, paths):
    names = [f"export/{ANN}", *(f"late/vic/{name}" for name in inside)]
    (ann,) = (each for each in find(tmp_path, names, *paths) if each.doubts)
    assert (ann.student.name, "late/vic" in ann.doubts[0].cause) == ("Ann Lee", True)


@pytest.mark.parametrize("paths", [["a/export", "a/late"], ["."]])
@pytest.mark.parametrize("wrapper", ["", "CS1-Bank-77/"])
def test_second_submission_in_an_export_is_accepted(tmp_path, wrapper, paths):
    (found,) = find(tmp_path, [f"a/export/{ANN}", f"a/late/{wrapper}{ANN}"], *paths)
    assert (found.student.name, found.doubts) == ("Ann Lee", ())


@pytest.mark.parametrize("wrapper", ["", "sheet3/"])
@pytest.mark.parametrize(
    ("names", "students"),
    [
        (["ida/Bank.java", f"kai/{ANN}"], ["ida", "kai"]),
        (["ida/Bank.java", "jon/Bank.java", ANN], ["Ann Lee", "ida", "jon"]),
        (["ida/Bank.java", "jon/Bank.java", f"kai/{ANN}", f"kai/{BO}"], ["Ann Lee", "Bo Kim", "ida", "jon"]),
        (["ida/Bank.java", "jon/Bank.java", "Java/Bank.java"], ["ida", "Java", "jon"]),
        (["ida/Bank.java", "jon/Bank.java", "pom.xml/Bank.java"], ["ida", "jon", "pom.xml"]),
        (["ida/Bank.java", "jon/notes.txt", f"kai/{ANN}"], ["ida", "jon", "kai"]),
        (["solution/Bank.java", f"moodle/{ANN}", f"moodle/{BO}"], ["Ann Lee", "Bo Kim"]),
        ([f"ann/{ANN}", f"bo/{BO}"], ["Ann Lee", "Bo Kim"]),
    ],
)
def test_name_of_one_folder_displaces_no_classmate(tmp_path, wrapper, names, students):
    assert list_students(tmp_path, [f"all/{wrapper}{name}" for name in names], "all") == students


@pytest.mark.parametrize(
    ("top", "others", "students"),
    [
        ("ann", ["old/Bank.java", "v2/Bank.java", "bin/Bank.java"], ["ann"]),
        ("ann", ["first/Bank.java"], ["ann"]),
        ("ann", ["a/Bank.java", "b/Bank.java", "pom.xml"], ["ann"]),
        ("export", ["ida/Bank.java"], ["ida", "src"]),
    ],
)
def test_source_folder_with_copies_is_one_submission_unless_it_is_in_a_class(tmp_path, top, others, students):
    assert list_students(tmp_path, [f"{top}/{name}" for name in ("src/Bank.java", *others)], top) == students


def test_export_with_one_student_keeps_her_beside_another_folder(tmp_path):
    folder(tmp_path, dict.fromkeys([f"export/{ANN}", "mine/Bank.java"], BANK))
    (found,), (warning,) = find_submissions([tmp_path])
    assert (found.student.name, found.student.number) == ("Ann Lee", "101")
    assert "in no submission: mine/Bank.java" in warning


def test_students_folder_that_may_be_an_export_is_a_doubt(tmp_path):
    mine, week = find(tmp_path, [f"week3/{ANN}", "mine/Bank.java"], ".")
    assert (mine.doubts, "week3 has only the submission of Ann Lee" in week.doubts[0].cause) == ((), True)


def test_folder_named_like_vpls_displaces_no_classmate(tmp_path):
    names = ["Lee 1 ann/2027-01-03-09-00-00/Bank.java", "bo/Bank.java"]
    assert list_students(tmp_path, names, ".") == ["bo", "Lee 1 ann"]
