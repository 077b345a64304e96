"""The output of `javacluster grade`: the plan, the progress, and the results as a table or as JSON."""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterable, Sequence
from pathlib import Path

import click
import msgspec

from cluster.cli.json_output import print_json, wants_json
from cluster.formatting import number, pluralize, shown
from cluster.source.java_text import ENDING
from cluster.teaching.cli import printing
from cluster.teaching.cli.grade_remarks import ClassRemarks
from cluster.teaching.cli.printing import FILE_WIDTH, print_table
from cluster.teaching.scoring.feedback import points_of
from cluster.teaching.scoring.model.assignment import Assignment, Role
from cluster.teaching.scoring.model.doubts import Notice, list_notes
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.offers import offer
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.points.case_inputs import describe_expected, describe_input
from cluster.teaching.scoring.points.grades import Grade, Test
from cluster.teaching.scoring.points.java_names import collect_types
from cluster.teaching.scoring.points.missing_classes import MissingClasses
from cluster.teaching.scoring.points.prompt_hints import guess_prompts
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_test_words
from cluster.teaching.scoring.points.weights import describe_points
from cluster.teaching.scoring.tasks.visible_part import read_solution

_FAILURE_MAX = 200
"""Characters of a failure in the table. The student's feedback has the whole message."""

_ACRONYMS = frozenset({"lti", "ilias", "vpl"})

_WRITTEN = frozenset({FileReason.IN_SETTINGS, FileReason.CHANGED_BY_SOLUTION, FileReason.TESTED_BY})
"""The reasons that show that a source is the students' task, and not only a part of their project."""
_NAMES_MAX = 6


def print_summary(assignment: Assignment, submissions: Sequence[Submission]) -> None:
    """Print what will be graded."""
    parts = [f"{pluralize(len(assignment.tests), 'file')} of unit tests"] if assignment.tests else []
    kinds = Counter("call" if case.call else "input" for case in assignment.cases)
    parts += [pluralize(count, kind) for kind, count in kinds.items()]
    parts += [pluralize(len(assignment.faulty), "faulty version")] if assignment.faulty else []
    names = sorted({each.student.platform for each in submissions} - {""})
    platforms = [name.upper() if name in _ACRONYMS else name.title() for name in names]
    origin = f" from {' and '.join(platforms)}" if platforms else ""
    count = f"; {pluralize(len(submissions), 'submission')}{origin}" if submissions else ""
    click.echo(shown(f"{assignment.title}: {' and '.join(parts)}{count}"))
    release = f", Java {assignment.java_release}" if assignment.java_release else ""
    click.echo(f"  layout: {assignment.layout}{release}")


def print_students_files(rubric: Rubric) -> None:
    """Print the sources that students write."""
    assignment = rubric.assignment
    starter = assignment.select(Role.STUDENT)
    paths = [source.path for source in starter if source.reason in _WRITTEN]
    supplied = assignment.list_types(*Role)
    written = collect_types(read_solution(assignment))
    if not assignment.solution:  # the policy guesses `RemoveValue` from `RemoveValueTest`
        written = rubric.policy.simple_names & find_test_words(assignment)
    paths += sorted(name + ENDING for name in written - supplied)
    others = [source.path for source in starter if source.reason not in _WRITTEN]
    if names := [path.rpartition("/")[2] for path in paths or others]:
        more = f" and {len(names) - _NAMES_MAX} more" if len(names) > _NAMES_MAX else ""
        changeable = (
            f"; they may also change {pluralize(len(others), 'other file')}" if paths and others else ""
        )
        click.echo(shown(f"  students write: {', '.join(names[:_NAMES_MAX])}{more}{changeable}"))


def print_warnings(warnings: Iterable[Notice]) -> None:
    """Print each note once, to standard error. The gate reports the doubts."""
    printing.print_warnings(list_notes(warnings))


def print_points(rubric: Rubric) -> None:
    """Print where the points come from."""
    click.echo(shown(f"Points: {describe_points(rubric)}"))


def print_outputs(assignment: Assignment) -> None:
    """Print the class that all tests start, and each input with the output that the solution has given it."""
    if main_class := assignment.settings.common_main_class:
        click.echo(shown(f"Input/output tests start {main_class}"))
    cases = [case for case in assignment.cases if case.is_derived]
    if cases:
        click.echo("The solution defines these outputs:")
    for case in cases:
        lines = [*describe_input(case).splitlines(), *describe_expected(case)]
        click.echo(shown("\n".join([f"  {case.name}", *(f"    {line}" for line in lines)])))
    print_prompt_advice(assignment)


def print_prompt_advice(assignment: Assignment) -> None:
    """Offer `prompts` if all outputs that the solution defines begin with the same ones."""
    derived = [case for case in assignment.cases if case.is_derived]
    prompts = {tuple(guess_prompts(assignment, case)) for case in derived if not case.call}
    if len(prompts) == 1 and (common := prompts.pop()):
        click.echo(shown(f"If students may word prompts differently, write {offer('prompts', common)}"))


def print_grades(grades: Sequence[Grade], remarks: ClassRemarks) -> None:
    """Print a line for each submission, the notes that a failure has displaced, and the shared notes."""
    print_table([("STUDENT", "POINTS", "PASSED", "REMARK"), *(_grade_row(each, remarks) for each in grades)])
    for grade in grades:
        if remark := grade.trouble or _first_failure(grade):  # else the table has the notes
            for note in _list_own_notes(grade, remarks):
                if note.rpartition(": ")[2] not in remark:
                    click.echo(shown(f"{grade.name}: {note}")[:FILE_WIDTH])
    for note in remarks.list_shared_notes():
        click.echo(shown(note)[:FILE_WIDTH])


def _list_own_notes(grade: Grade, remarks: ClassRemarks) -> list[str]:
    return [note for note in grade.notes if not remarks.is_shared(note)]


def _grade_row(grade: Grade, remarks: ClassRemarks) -> tuple[str, str, str, str]:
    points = "-" if grade.points is None else f"{number(grade.points)}/{number(grade.points_max)}"
    trouble = "no grade: see below" if grade.doubts or remarks.is_shared(grade.trouble) else grade.trouble
    remark = trouble or _first_failure(grade) or "; ".join(_list_own_notes(grade, remarks))
    parts = [part.describe() for part in grade.further_parts if part.is_failure or part.findings]
    remark = "; ".join(filter(None, (grade.submission.status, grade.suspicion, *parts, remark)))
    return grade.name, points, f"{grade.passed}/{len(grade.tests)}", remark[:FILE_WIDTH]


def _first_failure(grade: Grade) -> str:
    """Describe the first failed test, or else a compile error that no test reached."""
    failed = next((test for test in grade.tests if test.is_failure), None)
    if failed is None:
        return next((line for line in grade.compiler.splitlines() if "error:" in line), "")
    if not grade.passed and grade.compiler and failed.verdict == Verdict.COMPILE_ERROR:
        return MissingClasses(grade).describe() or grade.compiler
    text = f"{failed.name}: {failed.message or failed.verdict.replace('_', ' ')}"
    if failed.location:
        text += f", at {failed.location}"
    return text if len(text) <= _FAILURE_MAX else f"{text[: _FAILURE_MAX - 1]}…"


class ProgressDisplay:
    """The progress of grading: a bar on a terminal, else a line for each submission."""

    def __init__(self, total: int, *, lists_grades: bool = True) -> None:
        self._total = total
        self._lists_grades = lists_grades
        self._done = 0
        self._waiting = False
        self._live = sys.stderr.isatty()
        if self._live:
            from rich.console import Console  # slow to import
            from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn

            columns = (BarColumn(), MofNCompleteColumn(), TextColumn("{task.description}", markup=False))
            self._bar = Progress(*columns, console=Console(stderr=True), transient=True)
            self._task = self._bar.add_task("", total=total)

    def __enter__(self) -> ProgressDisplay:
        if self._live:
            self._bar.start()
        return self

    def __exit__(self, *_error: object) -> None:
        if self._live:
            self._bar.stop()

    def add(self, each: Grade) -> None:
        """Show that a submission is graded."""
        self._done += 1
        self._waiting = False
        text = shown(f"{each.name}: {points_of(each)}")
        if self._live:
            self._bar.update(self._task, advance=1, description=text)
        elif self._lists_grades:
            click.echo(f"{self._done} of {self._total}: {text}", err=True)

    def wait(self, why: str) -> None:
        """Show why there is no progress."""
        if self._live:
            self._bar.update(self._task, description=why)
        elif not self._waiting:
            click.echo(why, err=True)
        self._waiting = True


def print_grades_as_json(assignment: Assignment, folder: Path, grades: Iterable[Grade]) -> None:
    """Print the grades of students or, for `--check`, of solutions, if the command has got `--json`."""
    if not wants_json():  # the grades of a class would be read from their file in vain
        return
    from cluster.teaching.assignments.statement_files import label_statement_files  # imports Markdown

    files = [
        {"path": each.path, "role": str(each.role), "reason": each.describe_reason()}
        for each in label_statement_files(assignment).files
    ]
    described = [_describe_grade(each) for each in grades]
    print_json({"title": assignment.title, "results": str(folder), "files": files, "grades": described})


def _describe_grade(grade: Grade) -> dict[str, object]:
    """Scripts rely on these fields, so they are named one by one."""
    student = grade.submission.student
    parts = [
        {"name": each.name, "points": each.points, "points_max": each.points_max, "summary": each.summary}
        for each in grade.further_parts
    ]
    return {
        "name": student.name,
        "number": student.number,
        "login": student.login,
        "course": student.course,
        "points": grade.points,
        "points_max": grade.points_max,
        "verdict": grade.judgement.code.value if grade.judgement else None,
        "remarks": grade.remarks,
        "doubts": msgspec.to_builtins(grade.doubts),
        "compiler": grade.compiler,
        "tests": [_describe_test(each) for each in grade.tests],
        "parts": parts,
    }


def _describe_test(test: Test) -> dict[str, object]:
    return {
        "name": test.key,
        "verdict": str(test.verdict),
        "points": test.points,
        "points_max": test.points_max,
        "hidden": test.hidden,
        "message": test.message,
    }
