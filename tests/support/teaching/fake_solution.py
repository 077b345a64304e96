"""A solution whose runs a Python function computes."""

import pytest

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps.solution_runs import Solution, SolutionRun
from cluster.teaching.scoring.model.assignment import ANY_FILE, Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.points.responses import CaseResult, ProgramOutcome
from tests.support.folders import made

SOURCE = "class Kiln { java.io.PrintWriter out; }"


class FakeSolution(Solution):
    """`program(case, files)` changes the files, and returns what it prints. A `LookupError` is a crash.

    A `TimeoutError` stands for a job that the cluster does not finish.
    """

    def __init__(self, assignment, program):
        super().__init__(assignment, Environment(JavaSettings(), "", 1000))
        self._program = program

    def _run_together(self, assignment, cases, _repeat):
        yield from ()
        return [self._run_case(assignment, case) for case in cases]

    def _run_case(self, assignment, case):
        given = {path: file.content for file in assignment.data for path in file.paths}
        given |= {f"{folder}/": b"" for folder in assignment.output_folders}
        if case.input_path:
            given[case.input_path] = case.stdin
        files = dict(given)
        try:
            printed = self._program(case, files) or b""
        except LookupError:
            return SolutionRun(case, CaseResult("runtime_error"), ProgramOutcome("runtime_error"))
        except TimeoutError:
            return SolutionRun(case, CaseResult("expired"), ProgramOutcome("expired"))
        wanted = {file.path for file in case.output_files}
        if ANY_FILE in wanted:  # a worker then returns only the changed files
            wanted = {path for path in files if files[path] != given.get(path)}
        run = SolutionRun(case, CaseResult("ok", stdout=printed.decode()), ProgramOutcome("ok"))
        return run.add_written({path: files[path] for path in wanted.intersection(files)})


def prepare(folder, program, files, settings=""):
    """Return an assignment and its solution, which is None without a program."""
    solution = {"solution/Kiln.java": SOURCE} if program else {}
    assignment = read_assignment(made(folder, **solution | files | {"assignment.yml": settings}))
    return assignment, FakeSolution(assignment, program) if program else None


def finish(rounds):
    """Return the value of a computation that needs no job."""
    with pytest.raises(StopIteration) as end:
        next(rounds)
    return end.value.value
