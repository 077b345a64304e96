"""The files that the solution is seen to write, and the `output_file` that is offered for them."""

import pytest

from cluster.assessment.model.assignment import Environment
from cluster.assessment.model.settings import JavaSettings
from cluster.assessment.scoring.responses import CaseResult, RunResult
from cluster.grading.assignment import read_assignment
from cluster.grading.steps.file_settings import find_remedy, find_uncompared_results, list_written
from cluster.grading.steps.solution_runs import Solution, SolutionRun
from tests.support.grading_files import made

FILES = {
    "solution/Kiln.java": "class Kiln { java.io.PrintWriter out; }",
    "1.in": "table.txt may.txt",
    "2.in": "table.txt june.txt",
    "table.txt": "30",
}


class Copier(Solution):
    """Copies one file that its input names to another. Like a worker, it returns only changed files."""

    prints_copy = False

    def _run_together(self, assignment, cases, _repeat):
        yield from ()
        given = {path: file.content for file in assignment.data for path in file.paths}
        return [self._copy(case, given) for case in cases]

    def _copy(self, case, given):
        source, _space, target = case.stdin.decode().partition(" ")
        if source not in given:
            return SolutionRun(case, CaseResult("runtime_error"), RunResult("runtime_error"))
        printed = given[source].decode() if self.prints_copy else "Saved"
        run = SolutionRun(case, CaseResult("ok", stdout=printed), RunResult("ok"))
        return run if given.get(target) == given[source] else run.add_written({target: given[source]})


def prepare(folder, **files):
    assignment = read_assignment(made(folder, **FILES, **files))
    return assignment, Copier(assignment, Environment(JavaSettings(), "", 1000))


def finish(rounds):
    with pytest.raises(StopIteration) as end:
        next(rounds)
    return end.value.value


@pytest.mark.parametrize(
    "leftovers",
    [{}, {"may.txt": "30"}, {"may.txt": "29", "june.txt": "30"}, {"may.txt": "30", "june.txt": "30"}],
)
def test_the_result_of_an_earlier_run_does_not_hide_a_written_file(tmp_path, leftovers):
    assignment, solution = prepare(tmp_path, **leftovers)
    runs = finish(solution.observe(assignment, assignment.cases))
    assert [list_written([run]) for run in runs] == [["may.txt"], ["june.txt"]]


def test_a_remedy_has_the_files_of_all_tests(tmp_path):
    assignment, solution = prepare(tmp_path)
    remedy = finish(find_remedy(assignment, solution, assignment.cases))
    assert "`output_file: [june.txt, may.txt]`" in remedy


@pytest.mark.parametrize(("prints_copy", "uncompared"), [(False, ["may.txt"]), (True, [])])
def test_one_test_shows_whether_the_result_is_only_in_a_file(tmp_path, prints_copy, uncompared):
    assignment, solution = prepare(tmp_path)
    solution.prints_copy = prints_copy
    assert finish(find_uncompared_results(assignment, solution, assignment.cases[0])) == uncompared
