"""Finds out whether the solution looks in vain for a file that the assignment has at another path.

A solution may catch the exception, so its messages show nothing. It runs again with copies of the files at
the paths that it may mean: if that changes a result, it has looked for one of them.
"""

from __future__ import annotations

import posixpath
import re
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path

import attrs

from cluster.assessment.files.contents import is_valid_path
from cluster.assessment.model.assignment import Assignment, Case, DataFile, Role
from cluster.assessment.model.paths import find_clashing
from cluster.assessment.model.settings import FILE
from cluster.assessment.tasks.rounds import Rounds
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.grading.cases import list_input_words
from cluster.grading.steps.solution_runs import Solution, SolutionRun, check_finished
from cluster.limits import MIB
from cluster.source.java_text import ENDING, find_literals

COPIES_MAX = 400
"""Paths that are tried, those that a test or a string names first."""

_JOB_COPIES = 100
_JOB_BYTES = MIB
"""Copies of one job. Of a larger file, the start is copied."""

_FOLDER_ARGUMENT = re.compile(r'\b(?:File|Path\s*\.\s*of|Paths\s*\.\s*get)\s*\(\s*"([\w./-]+)"\s*[,)]')
_DECOY = ".unused"


@attrs.frozen
class _Copy:
    """A file of the assignment, and a path at which the solution may look for it."""

    source: str
    target: str
    content: bytes


def check_files_found(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]
) -> Rounds[None]:
    """Verify that the solution has found the assignment's files in these runs.

    Raises:
        ConfigError: it has not, so its outputs say nothing about right programs.
    """
    if not solution.may_use_files or any(run.result.verdict == "compile_error" for run in runs):
        return
    names = {name for run in runs for name in _list_names(run.case)} | solution.literals
    copies = _list_copies(assignment, solution, names)
    room = solution.environment.files_max - _count_files(assignment, solution) - len(runs)
    for batch in _divide(copies, min(room, _JOB_COPIES)):
        again = yield from solution.run(_add_copies(assignment, batch), [run.case for run in runs])
        check_finished(again)
        run = next(
            (one for one, other in zip(runs, again, strict=True) if one.outcome != other.outcome), None
        )
        if run is None:
            continue
        # Chance, or a listing of the folder, also changes the result with files of other names.
        decoys = [attrs.evolve(copy, target=copy.target + _DECOY) for copy in batch]
        if not (yield from _changes_result(_add_copies(assignment, decoys), solution, run)):
            wanted = yield from _find_wanted(assignment, solution, run, batch)
            raise ConfigError(_describe(assignment, run, wanted, copies))
    yield from _check_foreign_paths(assignment, solution, runs, names)


def _list_names(case: Case) -> set[str]:
    """Return the texts of a test that may be paths."""
    return list_input_words([case]) | find_literals(case.call.text if case.call else "")


def _index_by_file_name(names: Iterable[str]) -> Mapping[str, list[str]]:
    """Ignore the case, as Windows and macOS do."""
    index = defaultdict(list)
    for name in sorted(names):
        index[name.replace("\\", "/").rpartition("/")[2].lower()].append(name)
    return index


def _list_copies(assignment: Assignment, solution: Solution, names: set[str]) -> list[_Copy]:
    named = _index_by_file_name(names)
    files = {file.project_path: file.content for file in assignment.data}
    files |= {f"solution/{path}": content for path, content in solution.contents.data.items()}
    folders = {posixpath.dirname(each) for each in solution.literals if "/" in each and " " not in each}
    folders.update(found for text in solution.texts for found in _FOLDER_ARGUMENT.findall(text))
    file_names = {posixpath.basename(file.path).lower() for file in assignment.other_files}
    folders = {each for each in folders if posixpath.basename(each).lower() not in file_names}
    guessed: list[_Copy] = []
    for path, content in files.items():
        parts = path.split("/")
        targets = ["/".join(parts[start:]) for start in range(1, len(parts))]
        targets += (posixpath.join(folder, parts[-1]) for folder in sorted(folders))
        guessed += (_Copy(path, target, content) for target in targets)
    files |= _read_ignored(assignment, named)
    copies = [
        _Copy(path, posixpath.join(folder, name), content)
        for path, content in files.items()
        for name in named.get(posixpath.basename(path).lower(), ())
        for folder in ("", *sorted(folders))
    ]
    taken = {path for file in assignment.data for path in file.paths} | solution.contents.data.keys()
    taken.update(case.input_path for case in assignment.cases)
    taken.update(file.path for case in assignment.cases for file in case.output_files)
    by_target: dict[str, _Copy] = {}
    for copy in (*copies, *guessed):
        target = posixpath.normpath(copy.target)
        if target not in taken and not _is_foreign(target) and not target.endswith(ENDING):
            by_target.setdefault(target, attrs.evolve(copy, target=target, content=copy.content[:_JOB_BYTES]))
    clashing = find_clashing(by_target, taken)
    return [copy for target, copy in by_target.items() if target not in clashing][:COPIES_MAX]


def _read_ignored(assignment: Assignment, named: Mapping[str, list[str]]) -> dict[str, bytes]:
    """Return the files that programs do not get, if a test or a string names them."""
    files = {}
    for file in assignment.other_files:
        if file.role is Role.IGNORED and posixpath.basename(file.path).lower() in named:
            with suppress(OSError), Path(assignment.folder, file.path).open("rb") as stream:
                files[file.path] = stream.read(_JOB_BYTES)
    return files


def _is_foreign(path: str) -> bool:
    """Whether no file of a program can have a path, such as `../a.txt` or one of Windows."""
    return path.startswith(("/", "..")) or "\\" in path or not is_valid_path(path)


def _count_files(assignment: Assignment, solution: Solution) -> int:
    data = sum(len(file.paths) for file in assignment.data)
    return data + len(assignment.sources) + len(solution.sources) + len(solution.contents.data) + 1


def _divide(copies: Sequence[_Copy], count_max: int) -> Iterator[list[_Copy]]:
    batch: list[_Copy] = []
    for copy in copies if count_max > 0 else ():
        if len(batch) == count_max or sum(len(each.content) for each in batch) > _JOB_BYTES:
            yield batch
            batch = []
        batch.append(copy)
    if batch:
        yield batch


def _add_copies(assignment: Assignment, copies: Iterable[_Copy]) -> Assignment:
    added = (DataFile((copy.target,), copy.content) for copy in copies)
    return attrs.evolve(assignment, data=(*assignment.data, *added))


def _changes_result(changed: Assignment, solution: Solution, run: SolutionRun) -> Rounds[bool]:
    (other,) = yield from solution.run(changed, [run.case])
    check_finished([other])
    return other.outcome != run.outcome


def _find_wanted(
    assignment: Assignment, solution: Solution, run: SolutionRun, copies: Sequence[_Copy]
) -> Rounds[_Copy]:
    """Return the last copy of the shortest list that changes a result: the solution may need several."""
    too_few = 0
    enough = len(copies)
    while enough - too_few > 1:
        middle = (too_few + enough) // 2
        if (yield from _changes_result(_add_copies(assignment, copies[:middle]), solution, run)):
            enough = middle
        else:
            too_few = middle
    return copies[enough - 1]


def _describe(assignment: Assignment, run: SolutionRun, wanted: _Copy, copies: Iterable[_Copy]) -> str:
    """Name the file, and the others of its folder: one move should be enough."""
    problem = (
        f"{run.label}: the solution does not find {wanted.target}, but the assignment has {wanted.source}"
    )
    if wanted.source == wanted.target:
        reason = next(file.reason for file in assignment.other_files if file.path == wanted.source)
        key = "remove it from `leave_out`" if reason == "`leave_out`" else "list it under `files`"
        return f"{problem}, which is ignored: {key} in {FILE}"
    source, name = posixpath.split(wanted.source)
    target, wanted_name = posixpath.split(wanted.target)
    if name != wanted_name:
        return f"{problem}: rename it to {wanted.target}"
    moved = {
        copy.source
        for copy in copies
        if (posixpath.dirname(copy.source), posixpath.dirname(copy.target)) == (source, target)
    }
    place = f"the folder {target}" if target else "the top of the assignment"
    return (
        f"{problem}: move {abbreviate(sorted(moved))} to {place}. To test a missing file, use a name that "
        "the assignment lacks"
    )


def _check_foreign_paths(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun], names: set[str]
) -> Rounds[None]:
    """Refuse a path such as `../may.txt`, unless the solution also reads that file where it is."""
    if all(run.case.call for run in runs):  # the solution's `main` does not run, and often has such a path
        names = {name for run in runs for name in _list_names(run.case)}
    named = _index_by_file_name(
        name for name in names if _is_foreign(name) and not re.search(r"\s|://", name)
    )
    for file in assignment.data:
        paths = named.get(posixpath.basename(file.project_path).lower())
        if not paths or all(path[1:] in file.paths for path in paths):  # a resource begins with a slash
            continue
        without = attrs.evolve(assignment, data=tuple(each for each in assignment.data if each is not file))
        again = yield from solution.run(without, [run.case for run in runs])
        check_finished(again)
        if [run.outcome for run in runs] == [run.outcome for run in again]:
            raise ConfigError(
                f"the solution does not find {paths[0]}, but the assignment has {file.project_path}: "
                f"write that path as {file.paths[0]}"
            )
