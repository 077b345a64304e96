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

from cluster.api.schemas import EMPTY_FOLDER
from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.limits import MIB
from cluster.source.java_text import ENDING, find_literals
from cluster.teaching.assignments.cases import list_input_words, select_programs
from cluster.teaching.assignments.steps.solution_runs import Solution, SolutionRun, check_finished
from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.model.assignment import LEFT_OUT, Assignment, DataFile, Role
from cluster.teaching.scoring.model.paths import find_clashing, normalize_path
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.tasks.rounds import Rounds

COPIES_MAX = 400
"""Paths that are tried, those that a test or a string names first."""

_JOB_COPIES = 100
_JOB_BYTES = MIB
"""Copies of one job. Of a larger file, the start is copied."""

_FOLDER_ARGUMENT = re.compile(r'\b(?:File|Path\s*\.\s*of|Paths\s*\.\s*get)\s*\(\s*"([\w./-]+)"\s*[,)]')
_SOLUTION_FOLDER = "solution/"
_PROSE_OR_URL = re.compile(r"\s|://")
_DECOY = ".unused"
_EXISTENCE_CHECKS = frozenset({"exists", "notExists", "isFile", "isRegularFile", "canRead", "isReadable"})
_WARNINGS_MAX = 5
"""Missed files that are reported. Finding each takes about ten jobs."""


@attrs.frozen
class _Copy:
    """A file of the assignment, and a path at which the solution may look for it."""

    source: str
    target: str
    content: bytes


@attrs.frozen
class _Miss:
    """A run whose outcome changes with a copy."""

    run: SolutionRun
    wanted: _Copy


def check_files_found(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]
) -> Rounds[list[str]]:
    """Return a warning for each of the assignment's files that the solution may miss on purpose.

    Raises:
        ConfigError: it misses a file that it needs, so its outputs say nothing about right programs.
    """
    if not solution.may_use_files or any(run.result.verdict == Verdict.COMPILE_ERROR for run in runs):
        return []
    copies = _list_copies(assignment, solution, _list_names(runs) | solution.literals)
    if all(run.result.verdict == Verdict.OK for run in runs):
        copies = [copy for copy in copies if not _is_left_out_by_name(assignment, copy.source)]
    warnings: list[str] = []
    while len(warnings) < _WARNINGS_MAX:
        miss = yield from _find_miss(assignment, solution, runs, copies)
        if miss is None:
            break
        warning = yield from _review_miss(assignment, solution, runs, miss, copies)
        warnings.append(warning)
        copies.remove(miss.wanted)
    yield from _check_foreign_paths(assignment, solution, runs)
    return warnings


def _is_left_out_by_name(assignment: Assignment, path: str) -> bool:
    """Whether the teacher has confirmed that a file is missing. A wildcard may match it by accident."""
    names = set(map(normalize_path, assignment.settings.leave_out))
    return path in names or posixpath.basename(path) in names


def _find_miss(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun], copies: Sequence[_Copy]
) -> Rounds[_Miss | None]:
    room = solution.environment.files_max - _count_files(assignment, solution) - len(runs)
    for batch in _divide(copies, min(room, _JOB_COPIES)):
        affected = yield from _select_affected(_add_copies(assignment, batch), solution, runs)
        if not affected:
            continue
        run = affected[0]
        # Chance, or a listing of the folder, also changes the result with files of other names.
        decoys = [attrs.evolve(copy, target=copy.target + _DECOY) for copy in batch]
        affected_by_decoys = yield from _select_affected(_add_copies(assignment, decoys), solution, [run])
        if not affected_by_decoys:
            wanted = yield from _find_wanted(assignment, solution, run, batch)
            return _Miss(run, wanted)
    return None


def _review_miss(
    assignment: Assignment,
    solution: Solution,
    runs: Sequence[SolutionRun],
    miss: _Miss,
    copies: Sequence[_Copy],
) -> Rounds[str]:
    """Return the warning about a missed file, or refuse the assignment if nothing suggests an intention."""
    source = miss.wanted.source
    problem = (
        f"{miss.run.label}: the solution does not find {miss.wanted.target}, but the assignment has {source}"
    )
    has_succeeded = miss.run.result.verdict == Verdict.OK
    is_read = yield from _is_read_in_place(assignment, solution, runs, source)
    if is_read:  # moving it would break another test
        message = f"{problem}: correct the path, unless the test is about a missing file"
    else:
        message = f"{problem}: {_suggest_move(assignment, miss.wanted, copies)}"
        if has_succeeded and not source.startswith(_SOLUTION_FOLDER):
            message += f". If it is meant to be missing, list {source} under `leave_out` in {FILE}"
    is_left_out = _find_reason(assignment, source) == LEFT_OUT
    if has_succeeded and (is_read or is_left_out or _may_be_optional(solution, runs, miss.wanted)):
        return message
    raise ConfigError(message)


def _is_read_in_place(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun], path: str
) -> Rounds[bool]:
    """Whether the solution reads a file where it is, in these runs or in a test with a given output."""
    file = next((file for file in assignment.data if file.project_path == path), None)
    if file is None:
        return False
    all_runs = list(runs)
    if other_cases := [case for case in select_programs(assignment.cases) if not case.awaits_solution]:
        all_runs += yield from solution.run(assignment, other_cases)
        check_finished(all_runs)
    readers = yield from _select_affected(assignment.without_data(file), solution, all_runs)
    return bool(readers)


def _may_be_optional(solution: Solution, runs: Sequence[SolutionRun], wanted: _Copy) -> bool:
    """Whether a file may be a saved state: the code, and no test, chooses its name, and can do without it."""
    if _fold_file_name(wanted.target) not in _index_by_file_name(solution.literals):
        return False
    has_different_results = any(run.outcome != runs[0].outcome for run in runs)
    return has_different_results or solution.may_write or not _EXISTENCE_CHECKS.isdisjoint(solution.words)


def _find_reason(assignment: Assignment, path: str) -> str:
    return next((file.reason for file in assignment.other_files if file.path == path), "")


def _list_names(runs: Sequence[SolutionRun]) -> set[str]:
    """Return the texts of some tests that may be paths."""
    names = list_input_words(run.case for run in runs)
    for run in runs:
        if run.case.call:
            names.update(find_literals(run.case.call.text))
    return names


def _fold_file_name(path: str) -> str:
    """Return the last part of a path in lower case: Windows and macOS ignore the case."""
    return posixpath.basename(path).lower()


def _index_by_file_name(names: Iterable[str]) -> Mapping[str, list[str]]:
    index = defaultdict(list)
    for name in sorted(names):
        index[_fold_file_name(name.replace("\\", "/"))].append(name)
    return index


def _list_copies(assignment: Assignment, solution: Solution, names: set[str]) -> list[_Copy]:
    """Return the copies to try, the likeliest first."""
    named = _index_by_file_name(names)
    folders = _list_named_folders(assignment, solution)
    files = {file.project_path: file.content for file in assignment.data}
    files |= {_SOLUTION_FOLDER + path: content for path, content in solution.contents.data.items()}
    ignored_files = _read_ignored(assignment, named)
    copies = list(_copy_to_named_paths(files | ignored_files, named, folders))
    copies += _copy_to_other_folders(files, folders)
    return _select_possible(copies, _list_taken_paths(assignment, solution))[:COPIES_MAX]


def _list_named_folders(assignment: Assignment, solution: Solution) -> list[str]:
    """Return the strings of the solution that it may put before the name of a file."""
    folders = set()
    for literal in solution.literals:
        if "/" in literal and " " not in literal:
            folders.add(posixpath.dirname(literal))
    for text in solution.texts:
        folders.update(_FOLDER_ARGUMENT.findall(text))
    file_names = {_fold_file_name(file.path) for file in assignment.other_files}
    return sorted(folder for folder in folders if _fold_file_name(folder) not in file_names)


def _copy_to_named_paths(
    files: Mapping[str, bytes], named: Mapping[str, list[str]], folders: Sequence[str]
) -> Iterator[_Copy]:
    """Yield each file at the paths in tests and strings that end with its name."""
    for path, content in files.items():
        for name in named.get(_fold_file_name(path), ()):
            for folder in ("", *folders):
                yield _Copy(path, posixpath.join(folder, name), content)


def _copy_to_other_folders(files: Mapping[str, bytes], folders: Sequence[str]) -> Iterator[_Copy]:
    """Yield each file without its outer folders, and in the named ones: the solution may compute its name."""
    for path, content in files.items():
        shortened = path
        while "/" in shortened:
            _outer_folder, shortened = shortened.split("/", 1)
            yield _Copy(path, shortened, content)
        for folder in folders:
            yield _Copy(path, posixpath.join(folder, posixpath.basename(path)), content)


def _list_taken_paths(assignment: Assignment, solution: Solution) -> set[str]:
    taken = assignment.data_paths.union(solution.contents.data)
    taken.update(f"{folder}/{EMPTY_FOLDER}" for folder in assignment.output_folders)
    for case in assignment.cases:
        taken.add(case.input_path)
        taken.update(file.path for file in case.output_files)
    return taken


def _select_possible(copies: Iterable[_Copy], taken: set[str]) -> list[_Copy]:
    """Return the first copy for each path at which a job can have a further data file."""
    by_target: dict[str, _Copy] = {}
    for copy in copies:
        target = posixpath.normpath(copy.target)
        is_free = target not in taken and target not in by_target
        if is_free and not _is_foreign(target) and not target.endswith(ENDING):
            by_target[target] = _Copy(copy.source, target, copy.content[:_JOB_BYTES])
    clashing = find_clashing(by_target, taken)
    return [copy for target, copy in by_target.items() if target not in clashing]


def _read_ignored(assignment: Assignment, named: Mapping[str, list[str]]) -> dict[str, bytes]:
    """Return the files that programs do not get, if a test or a string names them."""
    files = {}
    for file in assignment.other_files:
        if file.role is Role.IGNORED and _fold_file_name(file.path) in named:
            with suppress(OSError), Path(assignment.folder, file.path).open("rb") as stream:
                files[file.path] = stream.read(_JOB_BYTES)
    return files


def _is_foreign(path: str) -> bool:
    """Whether no file of a program can have a path, such as `../a.txt` or one of Windows."""
    return path.startswith(("/", "..")) or "\\" in path or not is_valid_path(path)


def _count_files(assignment: Assignment, solution: Solution) -> int:
    data = sum(len(file.paths) for file in assignment.data) + len(assignment.output_folders)
    return data + len(assignment.sources) + len(solution.sources) + len(solution.contents.data) + 1


def _divide(copies: Sequence[_Copy], count_max: int) -> Iterator[list[_Copy]]:
    """Yield the copies in batches that fit into one job."""
    if count_max <= 0:
        return
    batch: list[_Copy] = []
    for copy in copies:
        batch_bytes = sum(len(added.content) for added in batch)
        if len(batch) == count_max or batch_bytes > _JOB_BYTES:
            yield batch
            batch = []
        batch.append(copy)
    if batch:
        yield batch


def _add_copies(assignment: Assignment, copies: Iterable[_Copy]) -> Assignment:
    added = (DataFile((copy.target,), copy.content) for copy in copies)
    return attrs.evolve(assignment, data=(*assignment.data, *added))


def _select_affected(
    changed: Assignment, solution: Solution, runs: Sequence[SolutionRun]
) -> Rounds[list[SolutionRun]]:
    """Return the runs that have another outcome with the data files of a changed assignment."""
    reruns = yield from solution.run(changed, [run.case for run in runs])
    check_finished(reruns)
    return [run for run, rerun in zip(runs, reruns, strict=True) if run.outcome != rerun.outcome]


def _find_wanted(
    assignment: Assignment, solution: Solution, run: SolutionRun, copies: Sequence[_Copy]
) -> Rounds[_Copy]:
    """Return the last copy of the shortest list that changes a result: the solution may need several."""
    too_few = 0
    enough = len(copies)
    while enough - too_few > 1:
        middle = (too_few + enough) // 2
        affected = yield from _select_affected(_add_copies(assignment, copies[:middle]), solution, [run])
        if affected:
            enough = middle
        else:
            too_few = middle
    return copies[enough - 1]


def _suggest_move(assignment: Assignment, wanted: _Copy, copies: Iterable[_Copy]) -> str:
    """Name the file, and the others of its folder: one move should be enough."""
    if wanted.source == wanted.target:
        if _find_reason(assignment, wanted.source) == LEFT_OUT:
            return f"it is ignored, so remove it from `leave_out` in {FILE}"
        return f"it is ignored, so list it under `files` in {FILE}"
    source_folder, name = posixpath.split(wanted.source)
    target_folder, wanted_name = posixpath.split(wanted.target)
    if name != wanted_name:
        return f"rename it to {wanted.target}"
    neighbours = [copy for copy in copies if posixpath.dirname(copy.source) == source_folder]
    moved = {copy.source for copy in neighbours if posixpath.dirname(copy.target) == target_folder}
    place = f"the folder {target_folder}" if target_folder else "the top of the assignment"
    return f"move {abbreviate(sorted(moved))} to {place}"


def _check_foreign_paths(
    assignment: Assignment, solution: Solution, runs: Sequence[SolutionRun]
) -> Rounds[None]:
    """Refuse a path such as `../may.txt`, unless the solution also reads that file where it is."""
    names = _list_names(runs)
    if not all(run.case.call for run in runs):  # calls do not run `main`, which often has such a path
        names |= solution.literals
    named = _index_by_file_name(
        name for name in names if _is_foreign(name) and not _PROSE_OR_URL.search(name)
    )
    for file in assignment.data:
        paths = named.get(_fold_file_name(file.project_path), [])
        if all(_is_resource_name(path, file) for path in paths):
            continue
        is_read = yield from _is_read_in_place(assignment, solution, runs, file.project_path)
        if not is_read:
            raise ConfigError(
                f"the solution does not find {paths[0]}, but the assignment has {file.project_path}: "
                f"write that path as {file.path}"
            )


def _is_resource_name(path: str, file: DataFile) -> bool:
    """Whether a path is the file's own after a leading slash, as `getResource` takes it."""
    return path[1:] in file.paths
