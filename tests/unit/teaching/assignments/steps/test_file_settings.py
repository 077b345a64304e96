"""The files that the solution is seen to write, and the `output_file` that is offered for them."""

import re

import pytest

from cluster.teaching.assignments.steps.file_settings import (
    find_remedy,
    find_uncompared_results,
    list_written,
    review_files,
)
from cluster.teaching.scoring.model.settings import read_settings
from tests.support.fake_solution import finish, prepare

FILES = {"1.in": "table.txt may.txt", "2.in": "table.txt june.txt", "table.txt": "30"}
TWELVE_PAIRS = {f"{number}.{end}": str(number) for number in range(1, 13) for end in ("in", "out")}


def copy_named(case, files):
    source, _space, target = case.stdin.decode().partition(" ")
    files[target] = files[source]
    return b"Saved"


def copy_and_print(case, files):
    copy_named(case, files)
    return files["table.txt"]


def copy_argument(case, files):
    files[case.args[2 if case.main_class == "Join" else 1]] = files[case.args[0]]


def save_as(name):
    return lambda case, files: files.update({name: case.stdin})


@pytest.mark.parametrize(
    "leftovers",
    [{}, {"may.txt": "30"}, {"may.txt": "29", "june.txt": "30"}, {"may.txt": "30", "june.txt": "30"}],
)
def test_the_result_of_an_earlier_run_does_not_hide_a_written_file(tmp_path, leftovers):
    assignment, solution = prepare(tmp_path, copy_named, FILES | leftovers)
    runs = finish(solution.observe(assignment, assignment.cases))
    assert [list_written([run]) for run in runs] == [["may.txt"], ["june.txt"]]


def test_a_remedy_has_the_files_of_all_tests(tmp_path):
    remedy, needs_setting = finish(find_remedy(*prepare(tmp_path, copy_named, FILES)))
    assert "`output_file: [june.txt, may.txt]`" in remedy
    assert needs_setting


@pytest.mark.parametrize(("program", "uncompared"), [(copy_named, ["may.txt"]), (copy_and_print, [])])
def test_one_test_shows_whether_the_result_is_only_in_a_file(tmp_path, program, uncompared):
    assignment, solution = prepare(tmp_path, program, FILES)
    assert finish(find_uncompared_results(assignment, solution, assignment.cases[0])) == uncompared


@pytest.mark.parametrize(
    ("program", "setting"),
    [(copy_argument, "`output_file: argument`"), (save_as("plan.txt"), "`output_file: plan.txt`")],
)
def test_a_setting_is_offered_only_if_the_last_test_passes_too(tmp_path, program, setting):
    assert setting in finish(review_files(*prepare(tmp_path, program, TWELVE_PAIRS))).warnings[-1]
    [warning] = finish(review_files(*prepare(tmp_path, program, TWELVE_PAIRS | {"12.out": "0"}))).warnings
    assert setting not in warning
    assert "the solution fails 12." in warning


def test_a_program_with_further_arguments_is_offered_tests_with_args(tmp_path):
    join = "class Join { void main(String[] paths) { new FileWriter(paths[2]); } }"
    files = {"copy.in": "first", "join.in": "b", "solution/Join.java": join}
    remedy, _ = finish(find_remedy(*prepare(tmp_path, copy_argument, files, "main_class: {join: Join}")))
    assert remedy.startswith("A program reads `args[2]`: give each test its arguments")


@pytest.mark.parametrize("name", ["plan", "my plan.txt", "no", "12", "stdout", "a, [b] #c", "Größe", ".plan"])
def test_the_offered_setting_names_any_written_file(tmp_path, name):
    [warning] = finish(review_files(*prepare(tmp_path, save_as(name), {"1.in": "20"}))).warnings
    settings = re.findall("`(output_file: .*?)`", warning)
    assert [read_settings(setting.encode()).output_paths for setting in settings] == [(name,), (name,)]


@pytest.mark.parametrize("program", [copy_argument, save_as("plan.txt")])
def test_an_unfinished_run_is_not_blamed_on_its_test(tmp_path, program):
    def starve_last(case, files):
        if case.name == "12":
            raise TimeoutError
        return program(case, files)

    [warning] = finish(review_files(*prepare(tmp_path, starve_last, TWELVE_PAIRS))).warnings
    assert warning.endswith("repeat the command")
