"""Puts an assignment's data files where its code looks for them, and leaves out those that nothing names."""

from __future__ import annotations

import glob
import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from posixpath import basename

import attrs
from msgspec import UNSET

from cluster.projects.data_files import NamedPaths
from cluster.projects.layout import PLAIN
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.path_texts import can_open_files, find_path_texts
from cluster.source.tested_files import lists_top_folder
from cluster.teaching.assignments.data_roles import list_mentioned
from cluster.teaching.assignments.empty_folders import find_folders
from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.model.assignment import Assignment, DataFile, FileRole, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.files import Tree
from cluster.teaching.scoring.model.paths import find_clashing, matches_pattern
from cluster.teaching.scoring.points.java_names import collect_literals
from cluster.teaching.scoring.tasks.data_access import SPARE_BYTES_MAX, restrict
from cluster.teaching.scoring.tasks.data_names import DataNames, is_declared, list_case_words, reaches
from cluster.teaching.scoring.tasks.visible_part import read_solution

_RELATIVE = re.compile(r"(?:\.?/)?([^/\\:]+)|(?:\./)?((?:[^\s/\\:.][^\s/\\:]*/)+[^/\\:]+)")
"""Matches a string that may be a path in the working directory."""
_LIBRARY_READERS = frozenset({"In", "Out"})
"""The classes for files in Princeton's library, which a program gets without an import."""
_TEXT_DOCUMENT = re.compile(r"(?!readme).*\.(?:html|ini|md|ya?ml)", re.IGNORECASE)
"""Matches the name of a document that a program might read."""


def place_data(assignment: Assignment, shown: Collection[str], tree: Tree) -> Assignment:
    """Return the assignment with its folders, and with the files that may be sent to the cluster.

    `steps.data_needs` then decides who gets each of these files.

    Args:
        tree: all files and empty folders of the assignment.
    """
    calls = (case.call.text for case in assignment.cases if case.call)
    code = [*(source.text for source in assignment.sources), *read_solution(assignment), *calls]
    words = list_case_words(assignment.cases)
    assignment = _lock_resources(_add_named_paths(assignment, code, words))
    named = NamedPaths.in_code(code, assignment.data_paths, words)
    assignment = attrs.evolve(
        assignment,
        output_folders=find_folders(assignment, tree, named),
        spare_data=tuple(_read_documents(assignment, tree)),
    )
    if assignment.settings.files is not UNSET:
        return _apply_list(assignment)
    is_traced = assignment.solution and (assignment.tests or assignment.cases)
    if not assignment.data or lists_top_folder(code) or (is_traced and may_open_files(assignment, code)):
        return restrict(assignment)
    exercise = assignment.as_exercise(shown)
    # A library may read a resource without being told its name.
    resources = {file for file in assignment.data if len(file.paths) > 1 and assignment.layout != PLAIN}
    kept = resources.union(
        file for file in assignment.data if is_declared(exercise, file) or reaches(named, file)
    )
    listed = list_mentioned(assignment, kept)
    others = [file for file in assignment.data if file not in kept and basename(file.path) not in listed]
    return restrict(
        assignment, left_out=dict.fromkeys(others, FileReason.UNNEEDED if is_traced else FileReason.UNNAMED)
    )


def _apply_list(assignment: Assignment) -> Assignment:
    """Give programs only the files under `files`. The unit tests keep the others that they name."""
    names = DataNames(assignment)
    lists = lists_top_folder(names.test_code)
    others = [
        f for f in assignment.data if not matches_pattern(f.project_path, assignment.settings.files or ())
    ]
    secret = {file for file in others if not file.replaceable and (lists or reaches(names.tests, file))}
    left_out = {file: FileReason.NOT_IN_FILES for file in others if file not in secret}
    return restrict(assignment, secret=secret, left_out=left_out)


def _lock_resources(assignment: Assignment) -> Assignment:
    """Lock the resources that the solution leaves unchanged; without a solution, those that a test names.

    By replacing such a resource, a submission could choose the inputs or the expected values of a test.
    """
    settings = assignment.settings
    if settings.unprotected:
        return assignment
    named = set(map(basename, collect_literals(assignment.tests.values())))
    paths = set()
    for file in filter(assignment.can_replace, assignment.data):
        name = basename(file.path)
        is_changed = any(
            basename(each.name) == name and each.read() != file.content for each in assignment.solution
        )
        is_students = is_changed or matches_pattern(file.project_path, settings.student_files)
        if not is_students and (assignment.solution or name in named):
            paths.add(file.project_path)
    roles = (
        FileRole(each.path, Role.DATA) if each.path in paths else each for each in assignment.other_files
    )
    assignment = attrs.evolve(assignment, other_files=tuple(roles))
    return assignment.with_settings(
        provided_files=(*settings.provided_files, *map(glob.escape, sorted(paths)))
    )


def _read_documents(assignment: Assignment, tree: Tree) -> Iterator[DataFile]:
    """Yield the ignored documents that the plain run gets, since a submission may read one."""
    paths = {file.path for file in assignment.other_files if file.reason is FileReason.DOCUMENT}
    room = SPARE_BYTES_MAX
    for file in tree:
        if file.name in paths and _TEXT_DOCUMENT.fullmatch(basename(file.name)) and file.size <= room:
            room -= file.size
            module = max(
                (each for each in assignment.modules if file.name.startswith(each)), key=len, default=""
            )
            yield DataFile((file.name.removeprefix(module),), file.read(), module=module)


def may_open_files(assignment: Assignment, code: Collection[str]) -> bool:
    """Whether some code of an assignment may read or write a file."""
    has_library = any(_LIBRARY_READERS & find_identifiers(text) for text in code)
    return bool(has_library or assignment.jars or assignment.settings.libraries) or can_open_files(code)


def _add_named_paths(assignment: Assignment, code: Collection[str], words: set[str]) -> Assignment:
    """Give a file that nothing reaches the path that the code names, if no other file fits that path."""
    if not assignment.data:
        return assignment
    named = NamedPaths.in_code(code, assignment.data_paths, words)
    by_name = defaultdict(list)
    for found in filter(None, map(_RELATIVE.fullmatch, sorted(collect_literals(code) | words))):
        by_name[basename(found[0]).lower()].append(found[1] or found[2])  # Windows ignores the case
    packages = {read_declarations(text).folder for text in code if "getResource" in text}
    candidates = defaultdict(list)
    for file in assignment.data:
        relative = {path.removeprefix(package) for path in file.paths for package in ("", *packages)}
        if not any(named.find_folder(path) or _is_reached(named, path) for path in relative):
            spelled = by_name[basename(file.path).lower()]
            computed = (path for path in _shorten(file.module_path) if _is_reached(named, path))
            if target := next(iter(spelled), None) or next(computed, None):
                candidates[file.module, target].append(file)
    if not candidates:
        return assignment
    # A program's own output, such as a saved game, must not be there before it starts.
    taken = assignment.data_paths | {case.input_path for case in assignment.cases}
    written = {*assignment.settings.output_paths, *find_path_texts(code).written}
    added = {
        file: attrs.evolve(
            file,
            paths=(target, *file.paths) if len(file.paths) == 1 else (file.path, target, *file.paths[1:]),
        )
        for (_module, target), (file, *rivals) in candidates.items()
        if not (rivals or target in taken | written or find_clashing([target], taken))
        and is_valid_path(target)
    }
    return attrs.evolve(assignment, data=tuple(added.get(file, file) for file in assignment.data))


def _is_reached(named: NamedPaths, path: str) -> bool:
    if folder := path[: path.rfind("/") + 1]:
        return path in named.spelled or named.find_folder(path) == folder
    return path in named.spelled or (named.singles_out(path) and bool(named.list_clues(path) - {path}))


def _shorten(path: str) -> Iterator[str]:
    while "/" in path:
        path = path.partition("/")[2]
        yield path
