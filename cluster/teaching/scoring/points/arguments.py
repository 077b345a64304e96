"""Reads from a program's sources how many arguments it takes, and which settings can pass them."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from cluster.source.lexer import strip_code

MAIN_PARAMETER = re.compile(r"\bmain\s*+\(\s*+(?:final\s++)?String\b[\s\[\].]*+([\w$]++)")
OPENING_FOR_WRITING = (
    r"\bnew\s+(?:[\w.]+\.)?(?:FileWriter|FileOutputStream|PrintWriter|PrintStream|Formatter)\s*\("
    r"|\bFiles\s*\.\s*(?:write\w*|newBufferedWriter|newOutputStream)\s*\("
)
_FILE_WRITER = re.compile(rf"(?:{OPENING_FOR_WRITING})(?!\s*(?:System\b|new\s+(?:Buffered|OutputStream)))")


def writes_files(sources: Iterable[str]) -> bool:
    """Whether a program opens a writer on something other than standard output."""
    return any(_FILE_WRITER.search(strip_code(text)) for text in sources)


def count_arguments(sources: Iterable[str]) -> set[int]:
    """Return the numbers of arguments that the `main` methods read by index, as 2 for `args[1]`; never 0."""
    counts = set()
    for code in map(strip_code, sources):
        for name in set(MAIN_PARAMETER.findall(code)):
            indexes = re.findall(rf"(?<![\w$.]){re.escape(name)}\s*+\[\s*+(\d)\s*+\]", code)
            if indexes:
                counts.add(max(map(int, indexes)) + 1)
    return counts


def suggest_own_arguments(sources: Collection[str]) -> str:
    """Return the remedy for programs whose arguments `input_file` and `output_file` can't pass; else empty.

    These settings give all programs the same: the path of one input, and then that of an output.
    """
    counts = count_arguments(sources)
    highest = max(counts, default=0)
    if len(counts) > 1 or highest > 2:
        return describe_own_arguments(highest)
    if highest == 2 and not writes_files(sources):  # two inputs, unless a library writes for it
        return (
            f"{describe_own_arguments(highest)}. If the second is the output's path, `input_file: argument` "
            "and `output_file: argument` are enough"
        )
    return ""


def describe_own_arguments(count: int) -> str:
    """Return the remedy that fits any arguments."""
    return (
        f"A program reads `args[{count - 1}]`: give each test its arguments in assignment.yml, as in "
        "`tests: [{args: [a.txt, b.txt], expected: TEXT}]`. Without `expected`, the solution defines the text"
    )
