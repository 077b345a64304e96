"""Puts an assignment's data files where its code looks for them, and leaves out those that nothing names."""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Collection, Iterator
from pathlib import Path
from posixpath import basename

import attrs
from msgspec import UNSET

from cluster.projects.data_files import NamedPaths, list_words
from cluster.projects.layout import PLAIN
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.path_texts import can_open_files, find_path_texts
from cluster.source.tested_files import lists_top_folder
from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.model.assignment import Assignment, DataFile
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.paths import find_clashing, matches_pattern
from cluster.teaching.scoring.points.java_names import collect_literals
from cluster.teaching.scoring.tasks.data_access import Mentions, list_case_words, rank, restrict

_RELATIVE = re.compile(r"(?:\.?/)?([^/\\:]+)|(?:\./)?((?:[^\s/\\:.][^\s/\\:]*/)+[^/\\:]+)")
"""Matches a string that may be a path in the working directory."""
_LIBRARY_READERS = frozenset({"In", "Out"})
"""The classes for files in Princeton's library, which a program gets without an import."""


def place_data(assignment: Assignment, shown: Collection[str]) -> Assignment:
    """Return the assignment with the files that programs or a solution's trials get."""
    if not assignment.data:
        return assignment
    assignment = _add_named_paths(assignment)
    mentions = Mentions(assignment.as_exercise(shown))
    lists = lists_top_folder(mentions.test_code)
    if (listed := assignment.settings.files) is not UNSET:
        others = [file for file in assignment.data if not matches_pattern(file.project_path, listed)]
        secret = [file for file in others if not file.replaceable and (lists or rank(mentions.tests, file))]
        left_out = {file: FileReason.NOT_IN_FILES for file in others if file not in secret}
        return restrict(assignment, secret=secret, left_out=left_out)
    calls = (case.call.text for case in assignment.cases if case.call)
    code = [*mentions.test_code, *mentions.program_code, *calls]
    has_trials = bool(assignment.solution and (assignment.tests or assignment.cases))
    if lists or (has_trials and may_open_files(assignment, code)):
        return assignment
    needed = {file for file in assignment.data if _is_named(assignment, mentions, file)}
    if needed and lists_top_folder(mentions.program_code):
        return assignment
    # A list of files, or a property in the build, names further files.
    builds = (Path(file).read_bytes() for file in assignment.build_files)
    words = {
        basename(word) for text in (*(file.content for file in needed), *builds) for word in list_words(text)
    }
    others = [file for file in assignment.data if file not in needed and basename(file.path) not in words]
    return restrict(
        assignment, left_out=dict.fromkeys(others, FileReason.UNNEEDED if has_trials else FileReason.UNNAMED)
    )


def may_open_files(assignment: Assignment, code: Collection[str]) -> bool:
    """Whether some code of an assignment may read or write a file."""
    has_library = any(_LIBRARY_READERS & find_identifiers(text) for text in code)
    return bool(has_library or assignment.jars or assignment.settings.libraries) or can_open_files(code)


def _is_named(assignment: Assignment, mentions: Mentions, file: DataFile) -> bool:
    is_resource = len(file.paths) > 1 and assignment.layout != PLAIN  # a library may read it unasked
    is_mentioned = mentions.is_declared(file) or rank(mentions.tests, file) or rank(mentions.program, file)
    return is_resource or bool(is_mentioned)


def _add_named_paths(assignment: Assignment) -> Assignment:
    """Give a file that nothing reaches the path that the code names, if no other file fits that path."""
    mentions = Mentions(assignment)
    code = [*mentions.test_code, *mentions.program_code]
    words = list_case_words(assignment.cases)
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
