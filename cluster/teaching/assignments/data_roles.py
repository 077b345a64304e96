"""Decides who gets each data file: programs, only the unit tests, or nobody.

For example, a test calls `Tax.of("price.txt")`, and compares the result with `due.txt`. The solution's run
opens `price.txt`, so programs get that file. Only the test opens `due.txt`, so that file is secret. Nobody
opens `notes.txt`, so that file is left out.

The rule may be too strict for a submission that works in another way. The plain run shows that.
"""

from __future__ import annotations

import re
from collections.abc import Set
from pathlib import Path
from posixpath import basename

import attrs

from cluster.projects.data_files import NamedPaths, list_words
from cluster.source.tested_files import lists_folders, lists_top_folder
from cluster.teaching.assignments.empty_folders import drop_filled_folders
from cluster.teaching.scoring.model.assignment import Assignment, DataFile, Role
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.tasks.data_access import list_patterns, restrict, select_cases
from cluster.teaching.scoring.tasks.data_names import DataNames, reaches

_CHANCE = re.compile(r"[Rr]andom|shuffle")
_NUMBER = re.compile(r"\d+")


@attrs.frozen
class DataUse:
    """The uses of the data files in a run of the solution.

    Attributes:
        opened: the solution opened them.
        seen: they were needed in another way in an input/output test, as in the listing of a folder.
        by_tests: the unit tests opened them, or their names or sizes mattered in a unit test.
        changed: they were written, moved or deleted in a unit test.
    """

    opened: Set[DataFile] = frozenset()
    seen: Set[DataFile] = frozenset()
    by_tests: Set[DataFile] = frozenset()
    changed: Set[DataFile] = frozenset()


def decide_data(assignment: Assignment, use: DataUse | None) -> Assignment:
    """Return the assignment with its final secret, left-out and writable files.

    Args:
        use: None if there is no run of a solution. Names then decide.
    """
    if not assignment.data:
        return assignment
    names = DataNames(assignment)
    given = set(filter(names.is_for_programs, assignment.data))
    if use:
        given |= use.opened | use.changed | _list_alternatives(assignment, names, use)
        given |= use.seen - use.by_tests
        if assignment.faulty:  # students' tests may reach more of the solution
            given.update(file for file in assignment.data if reaches(names.programs, file))
        secret = {file for file in assignment.data if file in use.by_tests or _hints(names.tests, file)}
    else:
        named, secret = _sort_by_names(assignment, names, given)
        given |= named
    secret = secret - given | {file for file in assignment.data if file.is_secret}
    reason = FileReason.UNNEEDED if use else FileReason.UNNAMED
    left_out = dict.fromkeys(set(assignment.data) - given - secret, reason)
    is_protected = not assignment.settings.unprotected

    # Only data on which the tests' own code relies needs a guard. A guard also keeps hidden inputs apart.
    tests_read = bool(use.by_tests) if use else names.tests_may_read
    needs_guard = (
        secret or tests_read or lists_folders(names.test_code) or select_cases(assignment, hidden=True)
    )
    writable = list_patterns(use.changed - secret if use else []) if needs_guard else ["*"]
    if is_protected and assignment.tests and given and writable:
        assignment = assignment.with_settings(writable_files=(*assignment.settings.writable_files, *writable))
    return drop_filled_folders(restrict(assignment, secret=secret if is_protected else (), left_out=left_out))


def _hints(strings: NamedPaths, file: DataFile) -> bool:
    """Whether the strings have more of a file's path than its folder or its extension."""
    return reaches(strings, file) and strings.hints_at(file.path)


def _list_alternatives(assignment: Assignment, names: DataNames, use: DataUse) -> set[DataFile]:
    """Return the files that another run may choose at random, such as `level2.txt` for `level1.txt`."""
    if not any(map(_CHANCE.search, (*names.test_code, *names.program_code))):
        return set()
    computed = {file for file in assignment.data if names.tests.spelled.isdisjoint(file.paths)}
    patterns = {_NUMBER.sub("#", file.path) for file in computed.intersection(use.opened)}
    return {file for file in computed - use.by_tests if _NUMBER.sub("#", file.path) in patterns}


def _sort_by_names(
    assignment: Assignment, names: DataNames, given: Set[DataFile]
) -> tuple[set[DataFile], set[DataFile]]:
    """Return the further files that programs get, and the secret ones, as far as names show them.

    A file that the tests may read themselves is secret, since it may have expected values. Any other file is
    given if a string has a word of its name, or if the code lists its folder.
    """
    supplied = (source.text for source in assignment.select(Role.PROVIDED, Role.FALLBACK))
    handed_out = NamedPaths.in_code(supplied, assignment.data_paths)
    every_side = (names.tests, names.programs, handed_out)
    code = [*names.test_code, *names.program_code]
    lists, lists_top = lists_folders(code), lists_top_folder(code)
    tests_list_top = lists_top_folder(names.test_code)

    def may_be_expected(file: DataFile) -> bool:
        is_near = tests_list_top or reaches(names.tests, file)
        return names.tests_may_read and (
            _hints(names.tests, file) or (is_near and not _hints(names.programs, file))
        )

    def is_named(file: DataFile) -> bool:
        is_reached = any(reaches(strings, file) for strings in every_side)
        return lists_top or (is_reached and (lists or any(each.hints_at(file.path) for each in every_side)))

    secret = set(filter(may_be_expected, assignment.data))
    named = set(filter(is_named, assignment.data)) - secret
    listed = list_mentioned(assignment, given | named)
    named.update(file for file in assignment.data if basename(file.path) in listed and file not in secret)
    if names.tests_may_read:  # so may their libraries, without any name
        secret.update(
            file for file in assignment.data if not (file in named or reaches(names.programs, file))
        )
    return named, secret


def list_mentioned(assignment: Assignment, files: Set[DataFile]) -> set[str]:
    """Return the file names in some data files and in the build, as in a list of levels or in a property."""
    texts = (*(file.content for file in files), *(Path(file).read_bytes() for file in assignment.build_files))
    return {basename(word) for text in texts for word in list_words(text)}
