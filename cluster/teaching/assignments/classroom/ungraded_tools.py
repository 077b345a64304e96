"""Names the tools of a course's build whose criteria `grade` does not apply."""

from __future__ import annotations

import re

_TOOLS = {
    "coverage": re.compile(r"(?i)jacoco|cobertura|clover|kover|coveralls|codecov|pitest"),
    "PMD": re.compile(r"(?<![A-Za-z])(?:pmd|Pmd|PMD)(?![a-z])"),
    "SpotBugs": re.compile(r"(?i)spotbugs|findbugs"),
}


def find_ungraded(text: str) -> list[str]:
    """Return the criteria whose tools a text names."""
    return [name for name, pattern in _TOOLS.items() if pattern.search(text)]


def warn_of_ungraded(file: str, text: str) -> list[str]:
    """Return the warning for a file with this text, if it needs one."""
    *others, last = find_ungraded(text) or [""]
    subject = f"{', '.join(others)} and {last} are" if others else f"{last} is"
    return [f"{file}: {subject} not graded"] if last else []
