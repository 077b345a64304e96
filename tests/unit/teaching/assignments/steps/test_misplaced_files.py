"""Files that the solution misses by mistake, and those that it misses on purpose."""

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.steps.misplaced_files import check_files_found
from tests.support.fake_solution import finish, prepare

RESUMES = {"solution/Kiln.java": 'class Kiln { boolean old = new File("save.txt").exists(); }', "1.in": "20"}
TWO_PATHS = {"1.in": "may.txt", "2.in": "nowhere/may.txt", "may.txt": "3"}


def resume(case, files):
    return case.stdin + files.get("save.txt", b"")


def show(case, files):
    return files.get(case.stdin.decode(), b"No such file")


def check(folder, program, files, settings=""):
    assignment, solution = prepare(folder, program, files, settings)
    runs = finish(solution.run(assignment, [case for case in assignment.cases if case.awaits_solution]))
    return finish(check_files_found(assignment, solution, runs))


def test_leave_out_confirms_a_missing_file_unless_the_solution_crashes(tmp_path):
    files = RESUMES | {"save.txt": "7"}
    assert check(tmp_path, resume, files, "leave_out: [save.txt]") == []
    with pytest.raises(ConfigError, match="remove it from `leave_out`"):
        check(tmp_path, lambda _case, files: files["save.txt"], files, "leave_out: [save.txt]")


@pytest.mark.parametrize(
    ("path", "settings"),
    [("examples/save.txt", ""), ("bin/save.txt", ""), ("save.txt", "leave_out: ['*.txt']")],
)
def test_a_copy_of_an_optional_file_gets_only_a_warning(tmp_path, path, settings):
    (warning,) = check(tmp_path, resume, RESUMES | {path: "7"}, settings)
    assert f"list {path} under `leave_out`" in warning


@pytest.mark.parametrize("outputs", [{}, {"1.out": "3"}])
def test_a_wrong_path_gets_only_a_warning_if_another_test_reads_the_file(tmp_path, outputs):
    (warning,) = check(tmp_path, show, TWO_PATHS | outputs)
    assert warning.startswith("test 2: the solution does not find nowhere/may.txt")
    assert "move" not in warning


def test_a_warning_does_not_hide_a_file_that_no_test_finds(tmp_path):
    with pytest.raises(ConfigError, match=r"move old/june\.txt to the top"):
        check(tmp_path, show, TWO_PATHS | {"3.in": "june.txt", "old/june.txt": "4"})
