"""Finds the drivers that read a clock. Unlike `limits`, their stopwatch also counts the host's load."""

from __future__ import annotations

import re

from cluster.source.declarations import find_identifiers, has_entry_point
from cluster.source.lexer import strip_code
from cluster.teaching.scoring.model.assignment import Assignment, Case, Role
from cluster.teaching.scoring.points.java_names import get_top_level_name
from cluster.teaching.scoring.points.source_roles import BY_SUBMISSIONS, find_reachable

_CLOCK = re.compile(
    r"""
      \b(?:nanoTime|currentTimeMillis)\b
    | (?:Instant|Time)\s*\.\s*now\b
    | \b(?:Clock|InstantSource)\s*\.\s*system
    | \bnew\s+(?:Date|Stop[wW]atch)\s*\(\s*\)
    | \bTimeUnit\b  # each wait of `java.util.concurrent`, and `Process.waitFor`
    | \b(?:await|park|join|tryAcquire\w*)(?:Nanos|Until)\b
    | \b(?:wait|waitFor)\s*\(\s*[^\s)]
    | \b(?:set(?:So|Read|Connect)Timeout|withTimeout)\b
    """,
    re.VERBOSE,
)
"""The JDK's clocks, and its methods that wait until a time has passed."""

_TIMED_CALLS = {
    "Thread": r"(?<!String\.)\b(?:join|sleep)\s*\(\s*[^\s)]",
    "Timer": r"\bschedule(?:AtFixedRate)?\s*\(|\bnew\s+[\w.]*Timer\s*\(\s*\w+\s*,",
    "ReferenceQueue": r"\bremove\s*\(\s*[^\s)]",
    "Selector": r"\bselect\s*\(\s*[^\s)]",
}
"""Further waits, by their class. Their names are common, so they count only if a source names that class."""


def find_timed_driver(assignment: Assignment, case: Case) -> str:
    """Return the path of the driver that a test starts, if it keeps time; otherwise an empty text."""
    if case.call:
        return ""
    started = get_top_level_name(assignment.get_main_class(case))
    supplied = assignment.select(Role.PROVIDED, Role.FALLBACK)
    unchanged = [source for source in assignment.select(Role.STUDENT) if source.reason == BY_SUBMISSIONS]
    for source in (*supplied, *unchanged):
        if started in source.types if started else has_entry_point(source.text):
            helpers = find_reachable(supplied, find_identifiers(source.text))
            if any(_keeps_time(each.text) for each in (source, *helpers)):
                return source.path
    return ""


def _keeps_time(text: str) -> bool:
    code = strip_code(text)
    calls = (_TIMED_CALLS[owner] for owner in _TIMED_CALLS.keys() & find_identifiers(text))
    return bool(_CLOCK.search(code)) or any(re.search(call, code) for call in calls)
