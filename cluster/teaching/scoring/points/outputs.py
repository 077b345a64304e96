"""The comparisons of outputs that workers do not know: `contains`, and that with other prompts.

Each returns the first difference in words, or an empty text. A worker has already found that the output is
not the expected one, so these can only accept more. Between prompts, the worker's code compares the lines
and the words.
"""

from __future__ import annotations

import re
import string
from collections import deque
from collections.abc import Collection, Iterator, Sequence
from itertools import islice, zip_longest

import attrs

from cluster.api.output_comparison import accept_within, describe_mismatch
from cluster.teaching.scoring.model.settings import CompareSettings

PROMPT_MAX = 500
"""Characters of a submission's prompt."""

_SHOWN_MAX = 80
_STARTS_MAX = 100
"""Places in an output at which each part of the expected one is tried."""

_PROMPT_END = re.compile(r"[:?>](?![:?>])")
_WHITE = string.whitespace
"""As for workers, other characters are no white space."""

_WORD = re.compile(r"\S+", re.ASCII)
_UNIT = re.compile(r"-?\d++(?>[.,]\d++)*+(?!\w)|\w++|\S")
"""A number with its sign and fraction, a word, or another character."""

_SPACE = re.compile(r"\s*")
_BLANK_LINES = re.compile(r"(?>[^\S\n]*+\n)*+")
_PROMPT_RULE = "a prompt ends with `:`, `?` or `>`"


@attrs.frozen
class Difference:
    """Where an output stops matching, and how."""

    matched: int
    message: str


@attrs.frozen
class _Part:
    """An expected text after a number of prompts; `is_inline` if it shares the last one's line."""

    prompts: int
    text: str
    is_inline: bool


def shorten(text: str) -> str:
    """Return the start of a text for a message."""
    return text if len(text) <= _SHOWN_MAX else f"{text[:_SHOWN_MAX]}..."


def _encode(text: str) -> bytes:
    return text.encode(errors="replace")


def _describe(expected: str | None, found: str | None) -> str:
    return describe_mismatch(*(None if text is None else _encode(text) for text in (expected, found)))


def compare_contained(expected: str, output: str) -> str:
    """Require each expected line in the output, in their order, and not within a longer word or number."""
    text = _join_units(output)
    position = 0
    for line in filter(str.strip, expected.splitlines()):
        units = _join_units(line)
        position = text.find(units, position)
        if position < 0:
            return f"expected output that contains {shorten(line.strip())}"
        position += len(units) - 1  # the last space also begins the next unit
    return ""


def _join_units(text: str) -> str:
    return f" {' '.join(_UNIT.findall(text))} "


def find_prompts(expected: str, prompts: Sequence[str]) -> tuple[tuple[int, int], ...]:
    """Return the start and the end of each prompt in an expected output; `*` is any text within a line."""
    patterns = []
    for prompt in sorted(map(str.strip, prompts), key=len, reverse=True):
        pattern = r"[^\n]*?".join(map(re.escape, prompt.split("*")))
        patterns.append(pattern + r"[^\n]*" if prompt.endswith("*") else pattern)
    return tuple(found.span() for found in re.finditer("|".join(patterns), expected) if found[0])


class PromptComparison:
    """Compares an output with the expected one, in whose place of each prompt it may have one of its own.

    A submission's prompt ends with `:`, `?` or `>`, or is a string of its sources. Accepting any text would
    take `not prime` for a prompt and `prime`.

    Args:
        literals: the strings in the submission's sources.
    """

    def __init__(self, compare: CompareSettings, literals: Collection[str] = ()) -> None:
        self._accepts = accept_within(compare.relative, compare.absolute)
        self._by_words = compare.mode == "tokens" or bool(compare.relative or compare.absolute)
        texts = {literal.replace("\\n", " ").replace("%n", " ").strip() for literal in literals}
        self._literals = frozenset(literal for literal in texts if 0 < len(literal) <= PROMPT_MAX)
        self._lengths = frozenset(map(len, self._literals))

    def compare(self, expected: str, prompts: Sequence[tuple[int, int]], output: str) -> str:
        """Return the first difference. `prompts` are those that `find_prompts` returns."""
        output = output.rstrip(_WHITE)
        parts = list(_split_at_prompts(expected, prompts))
        position = 0
        for part in parts:
            end = self._match_after_prompts(part, output, position, is_last=part is parts[-1])
            if isinstance(end, Difference):
                return end.message
            position = end
        return ""

    def _match_after_prompts(
        self, part: _Part, output: str, position: int, *, is_last: bool
    ) -> int | Difference:
        """Try a part after each possible prompt, and return the place after its first match."""
        differences = []
        for start in islice(self._find_starts(output, position, part.prompts), _STARTS_MAX):
            end = (self._match_words if self._by_words else self._match_lines)(part, output, start)
            if isinstance(end, Difference):
                differences.append(end)
            elif is_last and (extra := output[end:].strip(_WHITE)):
                extra_line = extra.partition("\n")[0]
                differences.append(Difference(len(part.text), _describe(None, extra_line)))
            else:
                return end
        # Among equally long matches, the last quotes the fewest prompts.
        closest = max(reversed(differences), key=lambda difference: difference.matched)
        if part.prompts and len(differences) == 1 and output[position:].strip():  # no prompt was found
            return Difference(closest.matched, f"{closest.message} ({_PROMPT_RULE})")
        return closest

    def _find_starts(self, output: str, position: int, count: int) -> Iterator[int]:
        """Yield a place, and those after up to `count` prompts. Lines that end like a prompt do not count."""
        remaining = {position: count}
        waiting = deque([position])
        while waiting:
            start = waiting.popleft()
            yield start
            if remaining[start] == 0:
                continue
            for end, is_free in self._list_prompts(output, start):
                if end not in remaining:
                    waiting.append(end)
                remaining[end] = max(remaining.get(end, 0), remaining[start] - (not is_free))

    def _list_prompts(self, output: str, position: int) -> list[tuple[int, bool]]:
        """Return the places at which the next prompt may end, and whether it replaces no expected one."""
        start = _skip(_SPACE, output, position)
        line = output[start : start + PROMPT_MAX].partition("\n")[0].rstrip()
        marked = set(_find_prompt_ends(line))
        literals = {end for end in self._lengths if line[:end] in self._literals and end <= len(line)}
        ends = marked | {end for end in literals if end == len(line) or " " in line[:end]}
        return [(start + end, end == len(line) and end in marked) for end in sorted(ends)]

    def _match_lines(self, part: _Part, output: str, position: int) -> int | Difference:
        """Return the place in the output after an expected part."""
        lines = part.text.rstrip(_WHITE).split("\n") if part.text.strip() else []
        if part.prompts and lines:
            position = _skip(_BLANK_LINES, output, position)
            is_line_start = output[position - 1 : position] in {"", "\n"}
            if part.is_inline or not is_line_start:
                position = _skip(_SPACE, output, position)  # its end cannot be told from an indentation
                lines[0] = lines[0].lstrip()
        for number, line in enumerate(lines):
            end = output.find("\n", position)
            end = len(output) if end < 0 else end
            found = output[position:end].rstrip(_WHITE) if position < len(output) else None
            wanted = line.rstrip(_WHITE)
            is_unfinished = number == len(lines) - 1 and not part.text.rstrip(" \t").endswith("\n")
            if is_unfinished and found and found.startswith(f"{wanted} "):
                return position + len(wanted)  # the next prompt may follow on this line
            if found != wanted:
                return Difference(number, _describe(wanted, found))
            position = end + 1
        return position

    def _match_words(self, part: _Part, output: str, position: int) -> int | Difference:
        words = _WORD.findall(part.text)
        found_words = islice(_WORD.finditer(output, position), len(words))
        for number, (word, found) in enumerate(zip_longest(words, found_words)):
            if found is None or not (word == found[0] or self._accepts(_encode(word), _encode(found[0]))):
                return Difference(number, _describe(word, found and found[0]))
            position = found.end()
        return position


def _find_prompt_ends(line: str) -> Iterator[int]:
    """Yield the place after each `:`, `?` and `>` that does not join values, as in `1:30` and `a -> b`."""
    start = 0
    for found in _PROMPT_END.finditer(line):
        text = line[start : found.end()]
        start = found.end()
        is_number = any(map(str.isdigit, text)) and not any(map(str.isalpha, text))
        joins_numbers = is_number and (found[0] == ">" or line[start : start + 1].isdigit())
        is_arrow = text.endswith(("->", "=>")) and any(map(str.isalnum, text))
        if start == len(line) or not (joins_numbers or is_arrow):
            yield start


def _split_at_prompts(expected: str, prompts: Sequence[tuple[int, int]]) -> Iterator[_Part]:
    """Yield the parts of an expected output between its prompts. Only the last one may be empty."""
    count = 0
    position = 0
    is_inline = False
    for start, end in prompts:
        if expected[position:start].strip():
            yield _Part(count, expected[position:start], is_inline)
            count = 0
        count += 1
        position = _skip(_BLANK_LINES, expected, end)
        is_inline = position == end
    yield _Part(count, expected[position:], is_inline)


def _skip(pattern: re.Pattern[str], text: str, position: int) -> int:
    found = pattern.match(text, position)
    return found.end() if found else position
