"""Arranges the outcomes of the students' attempts as a table with a column for each test. Pure."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping

from cluster.teaching.api.gradebook import GradebookColumn
from cluster.teaching.exercise_server.store.standings import decode_outcomes

COLUMNS_MAX = 1000
"""A submission can name its tests, as with parameters. Beyond this number, the rarest are left out."""

_NUMBER = re.compile("[0-9]{1,18}")
_MARKS = {True: "1", False: "0", None: "-"}


def tabulate_outcomes(encoded: Mapping[int, bytes]) -> tuple[tuple[GradebookColumn, ...], dict[int, str]]:
    """Return the columns, and each student's line of `GradebookRow.outcomes`."""
    students_by_data = Counter(encoded.values())  # many students pass and fail the same tests
    passes: dict[bytes, dict[tuple[str, str], bool]] = {}
    ran: Counter[tuple[str, str]] = Counter()
    passed: Counter[tuple[str, str]] = Counter()
    hidden = set()
    for data, students in students_by_data.items():
        own = passes[data] = {}
        for outcome in decode_outcomes(data):
            test = outcome.group, outcome.name
            own[test] = own.get(test, True) and outcome.passed
            if outcome.hidden:
                hidden.add(test)
        for test, has_passed in own.items():
            ran[test] += students
            passed[test] += students if has_passed else 0
    tests = sorted((test for test, _count in ran.most_common(COLUMNS_MAX)), key=_order_naturally)
    lines = {data: "".join(_MARKS[own.get(test)] for test in tests) for data, own in passes.items()}
    columns = tuple(GradebookColumn(*test, test in hidden, passed[test]) for test in tests)
    return columns, {student: lines[data] for student, data in encoded.items()}


def _order_naturally(test: tuple[str, str]) -> list[str]:
    """Return a key by which `case 2` precedes `case 10`."""
    return [_NUMBER.sub(lambda found: found[0].zfill(18), each) for each in test]
