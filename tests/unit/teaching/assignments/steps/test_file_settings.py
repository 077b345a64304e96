"""The files that the solution is seen to write, and the `output_file` that is offered for them."""

import pytest

from cluster.teaching.assignments.steps.file_settings import find_file_settings, list_written, review_files
from cluster.teaching.assignments.steps.solution_runs import Unfinished
from cluster.teaching.scoring.model.offers import format_setting
from cluster.teaching.scoring.model.settings import read_settings
from tests.support.teaching.fake_solution import finish, prepare

FILES = {"1.in": "table.txt may.txt", "2.in": "table.txt june.txt", "table.txt": "30"}
TWELVE_PAIRS = {f"{number}.{end}": str(number) for number in range(1, 13) for end in ("in", "out")}


def copy_named(case, files):
    source, _space, target = case.stdin.decode().partition(" ")
    files[target] = files[source]
    return b"Saved"


def copy_argument(case, files):
    files[case.args[2 if case.main_class == "Join" else 1]] = files[case.args[0]]


def print_and_save(case, files):
    files["log.txt"] = b"done"
    return case.stdin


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


@pytest.mark.parametrize(
    ("program", "files", "settings", "offered"),
    [
        (copy_named, FILES, "", {"output_file": ["june.txt", "may.txt"]}),
        (copy_argument, TWELVE_PAIRS, "", {"input_file": "argument", "output_file": "argument"}),
        (save_as("plan.txt"), TWELVE_PAIRS, "", {"output_file": "plan.txt"}),
        (print_and_save, TWELVE_PAIRS, "", {"output_file": ["log.txt", "stdout"]}),
        (print_and_save, {"1.in": "1", "2.in": "2"}, "", {"output_file": ["log.txt", "stdout"]}),
        (print_and_save, TWELVE_PAIRS, "output_file: [stdout]", {"output_file": ["stdout", "log.txt"]}),
    ],
)
def test_the_first_answer_fits_the_solution_and_ends_the_doubt(tmp_path, program, files, settings, offered):
    doubt = finish(review_files(*prepare(tmp_path, program, files, settings)))
    assert doubt.answers[0].settings == offered
    pasted = "\n".join(format_setting(*each) for each in offered.items())
    assert finish(review_files(*prepare(tmp_path, program, files, pasted))) is None


def test_no_setting_is_offered_with_which_a_program_of_the_solution_crashes(tmp_path):
    files = {"copy.in": "first", "join.in": "b"}
    assert not finish(
        find_file_settings(*prepare(tmp_path, copy_argument, files, "main_class: {join: Join}"))
    )


def test_an_answer_that_would_keep_a_misspelt_entry_is_a_step(tmp_path):
    prepared = prepare(tmp_path, print_and_save, {"1.in": "1"}, "output_file: [logs.txt, stdout]")
    answer = finish(find_file_settings(*prepared)).answers[0]
    assert not answer.settings
    assert answer.meaning.endswith("write `output_file: [log.txt, stdout]`")


@pytest.mark.parametrize("name", ["plan", "my plan.txt", "no", "12", "stdout", "a, [b] #c", "Größe", ".plan"])
def test_the_offered_setting_names_any_written_file(tmp_path, name):
    doubt = finish(review_files(*prepare(tmp_path, save_as(name), {"1.in": "20"})))
    (offered,) = doubt.answers[0].settings.items()
    assert read_settings(format_setting(*offered).encode()).output_paths == (name,)


@pytest.mark.parametrize("program", [copy_argument, save_as("plan.txt")])
def test_an_unfinished_run_is_not_blamed_on_its_test(tmp_path, program):
    def starve_last(case, files):
        if case.name == "12":
            raise TimeoutError
        return program(case, files)

    with pytest.raises(Unfinished):
        finish(review_files(*prepare(tmp_path, starve_last, TWELVE_PAIRS)))
