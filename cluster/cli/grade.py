"""`javacluster grade`: grades the submissions of a class or a contest."""

from __future__ import annotations

import io
import sys
import time
from collections.abc import Iterator, Sequence, Sized
from pathlib import Path

import click
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn
from rich.table import Table
from rich.text import Text

from cluster import client
from cluster.cli.interrupt import interruptible
from cluster.cli.options import directory_option, gateways_option, local_cluster
from cluster.errors import EnvironmentFault, Unavailable
from cluster.grading.assignment import Assignment, read_assignment
from cluster.grading.class_list import read_class_list
from cluster.grading.csv_output import Dialect, dialect_of_this_machine, number, shown
from cluster.grading.grades import UNCOUNTED, Grade, even
from cluster.grading.points_check import lost_points, unpassed
from cluster.grading.reports import points_of
from cluster.grading.results import STATE, write_results
from cluster.grading.store import Store
from cluster.grading.submissions import Student, Submission, submissions_in

EXIT_UNFINISHED = 75
"""The exit status if the cluster could not finish some of the programs; see `cluster.cli`."""

SOLUTION = Student("the solution")
FILE_WIDTH = 1000
"""Characters of a line where standard output is no terminal."""

REPORTED_DELAY_S = 2.0
"""The shortest retry delay that is reported to the user."""


@click.command()
@directory_option
@gateways_option
@click.option(
    "--results",
    type=click.Path(path_type=Path, file_okay=False),
    help="Directory for the results.  [default: ASSIGNMENT-results, beside the assignment]",
)
@click.option(
    "--grades",
    "class_list",
    type=click.Path(path_type=Path, exists=True, dir_okay=False),
    metavar="FILE",
    help="List of the class, as Moodle or Canvas exports it, or another CSV file. The results get a copy "
    "with the points.",
)
@click.option(
    "--decimal",
    type=click.Choice(["point", "comma"]),
    help="Decimal separator in results.csv. With `comma`, semicolons separate the cells.  "
    "[default: that of this computer's language]",
)
@click.option("--again", is_flag=True, help="Run all tests again.")
@click.argument("assignment", type=click.Path(path_type=Path))
@click.argument("submissions", nargs=-1, required=True, type=click.Path(path_type=Path, exists=True))
@click.pass_context
def grade(
    ctx: click.Context,
    directory: Path,
    gateways: tuple[str, ...],
    results: Path | None,
    class_list: Path | None,
    decimal: str | None,
    assignment: Path,
    submissions: tuple[Path, ...],
    *,
    again: bool,
) -> None:
    """Grade submissions with the tests in the folder ASSIGNMENT.

    SUBMISSIONS are files, folders and zip files with one submission or with those of a whole class, also as
    Moodle, Canvas, Blackboard, ILIAS and GitHub Classroom export them. The folder of results gets tables
    (results.csv, moodle.csv, canvas.csv), and for each student feedback.txt and junit.xml.

    Tests that have a result are not run again. So the same command continues after an interruption, and after
    a change it runs only what has changed. If the gateway requires a token, set $JAVACLUSTER_TOKEN, or name a
    file that has it in $JAVACLUSTER_TOKEN_FILE.
    """
    folder = results or _default_results_folder(assignment)
    task = read_assignment(assignment, [*submissions, folder, *([class_list] if class_list else [])])
    listed = read_class_list(class_list.read_bytes(), str(class_list)) if class_list else None
    found = submissions_in(submissions, [assignment, folder])
    where = ",".join(gateways) or local_cluster(directory).gateway_url
    click.echo(
        f"{task.title}: {_describe_tests(task)}; "
        f"{_pluralize(found, 'submission')}{_describe_platforms(found)}"
    )
    store = _open_store(folder, again=again)
    try:
        grades = _grade_all(where, task, found, store)
    finally:
        store.close()
    notes = [*lost_points(task, (test for each in grades for test in each.tests)), *unpassed(grades)]
    for each in [each for each in grades if each.submission.student == SOLUTION]:
        grades.remove(each)
        if each.points != each.points_max:
            lost = (test.name for test in each.tests if not test.passed and test.verdict not in UNCOUNTED)
            failed = ", ".join(lost) or each.trouble
            click.echo(f"The solution has {points_of(each)}: {failed}", err=True)
    order = {submission.student: at for at, submission in enumerate(found)}
    grades.sort(key=lambda each: order[each.submission.student])
    grades = even(task, grades)
    notes += write_results(folder, task.title, grades, listed, _dialect(decimal))
    _show(grades)
    for note in notes:
        click.echo(shown(note), err=True)
    click.echo(f"Results are in {folder}")
    if unfinished := [each.name for each in grades if each.points is None and each.tests]:
        click.echo(
            f"Run the command again for {', '.join(unfinished)}: not all tests have a result", err=True
        )
        ctx.exit(EXIT_UNFINISHED)


def _default_results_folder(assignment: Path) -> Path:
    whole = assignment.resolve()
    return whole.with_name(f"{whole.name}-results")


def _open_store(folder: Path, *, again: bool) -> Store:
    try:
        folder.mkdir(parents=True, exist_ok=True)
    except OSError as error:
        raise EnvironmentFault(f"{folder}: {error.strerror}") from error
    return Store(folder / STATE, again=again)


def _dialect(decimal: str | None) -> Dialect:
    if decimal is None:
        return dialect_of_this_machine()
    return Dialect(";", ",") if decimal == "comma" else Dialect()


def _describe_tests(task: Assignment) -> str:
    parts = []
    if task.tests:
        parts.append(f"{_pluralize(task.tests, 'file')} of unit tests")
    if task.cases:
        parts.append(_pluralize(task.cases, "input"))
    return " and ".join(parts)


def _pluralize(things: Sized, name: str) -> str:
    return f"{len(things)} {name}" if len(things) == 1 else f"{len(things)} {name}s"


def _describe_platforms(found: Sequence[Submission]) -> str:
    names = {"moodle": "Moodle", "canvas": "Canvas", "blackboard": "Blackboard", "ilias": "ILIAS"}
    platforms = {names[each.student.platform] for each in found if each.student.platform}
    return f" from {' and '.join(sorted(platforms))}" if platforms else ""


def _grade_all(where: str, task: Assignment, found: Sequence[Submission], store: Store) -> list[Grade]:
    """Grade all submissions, and show the progress."""
    wanted = [*([Submission(SOLUTION, task.solution)] if task.solution else []), *found]
    grades: list[Grade] = []
    with _ProgressDisplay(len(wanted)) as shown:

        def pause(seconds: float) -> None:
            if seconds >= REPORTED_DELAY_S:
                shown.wait(f"{where} does not answer or is busy: waiting")
            time.sleep(seconds)

        cluster = client.Client(where, token=client.token_of_environment() or "", sleep=pause)
        try:
            for each in interruptible(cluster.grade(task, wanted, kept=store)):
                grades.append(each)
                shown.add(each)
        except KeyboardInterrupt:
            done = f"{len(grades)} of {len(wanted)} are graded"
            raise Unavailable(f"interrupted: {done}; run the same command again to continue") from None
    return grades


class _ProgressDisplay:
    """The progress of grading: a bar on a terminal, else a line for each submission."""

    def __init__(self, total: int) -> None:
        self._total = total
        self._done = 0
        self._waiting = False
        columns = (BarColumn(), MofNCompleteColumn(), TextColumn("{task.description}", markup=False))
        self._bar = Progress(*columns, console=Console(stderr=True), transient=True)
        self._task = self._bar.add_task("", total=total)
        self._live = sys.stderr.isatty()

    def __enter__(self) -> _ProgressDisplay:
        """Show the bar."""
        if self._live:
            self._bar.start()
        return self

    def __exit__(self, *_error: object) -> None:
        """Remove the bar."""
        if self._live:
            self._bar.stop()

    def add(self, each: Grade) -> None:
        """Show that a submission is graded."""
        self._done += 1
        self._waiting = False
        text = shown(f"{each.name}: {points_of(each)}")
        if self._live:
            self._bar.update(self._task, advance=1, description=text)
        else:
            click.echo(f"{self._done} of {self._total}: {text}", err=True)

    def wait(self, why: str) -> None:
        """Show why there is no progress."""
        if self._live:
            self._bar.update(self._task, description=why)
        elif not self._waiting:
            click.echo(why, err=True)
        self._waiting = True


def _show(grades: Sequence[Grade]) -> None:
    """Print a line for each submission, as long as the terminal is wide; in a file it is whole."""
    table = Table(box=None, pad_edge=False, header_style="")
    for name in ("STUDENT", "POINTS", "PASSED", "REMARK"):
        table.add_column(name, overflow="ellipsis", no_wrap=True)
    for row in _rows(grades):
        table.add_row(*(Text(shown(cell)) for cell in row))
    written = io.StringIO()
    Console(file=written, width=None if sys.stdout.isatty() else FILE_WIDTH).print(table)
    for line in written.getvalue().splitlines():
        click.echo(line.rstrip())


def _rows(grades: Sequence[Grade]) -> Iterator[tuple[str, str, str, str]]:
    for each in grades:
        points = "-" if each.points is None else f"{number(each.points)}/{number(each.points_max)}"
        remark = each.trouble or _first_failure(each) or "; ".join(each.notes)
        yield each.name, points, f"{each.passed}/{len(each.tests)}", remark


def _first_failure(each: Grade) -> str:
    """Describe the first failed test in one line, or else a compile error that no test reached."""
    failed = next((test for test in each.tests if not test.passed and test.verdict != "skipped"), None)
    if failed is None:
        return next((line for line in each.compiler.splitlines() if "error:" in line), "")
    if not each.passed and each.compiler and failed.verdict == "compile_error":
        return each.compiler.partition("\n")[0]
    return f"{failed.name}: {failed.message or failed.verdict.replace('_', ' ')}".partition("\n")[0]


COMMANDS = (grade,)
