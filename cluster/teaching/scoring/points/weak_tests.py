"""Finds the assertions with which a wrong submission can pass without any forbidden API.

Only patterns that are weak in every context are listed. A loop over a result, for example, is not: another
assertion may check the result's size.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import NamedTuple

from cluster.api.protection import UNCHECKED
from cluster.source.lexer import blank_tokens
from cluster.teaching.scoring.model.assignment import SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm
from cluster.teaching.scoring.points.trusted_classes import REFERENCE_WORDS, is_named_like_reference

_DEPTH_MAX = 4
"""Levels of parentheses in an argument that the patterns follow."""


def _match_parentheses(depth: int) -> str:
    inner = f"|{_match_parentheses(depth - 1)}" if depth else ""
    return rf"\((?>[^();]++{inner})*+\)"


def _compile(pattern: str) -> re.Pattern[str]:
    """Compile a pattern that starts a word, and in which a space stands for any amount of white space."""
    return re.compile(r"\b(?:{})".format(pattern.replace(" ", r"\s*+")))


# The patterns are for the result of `blank_tokens`, in which each text or character is one quote.
ARGUMENTS = _match_parentheses(_DEPTH_MAX)
_GENERICS = r"(?><[^();={}]{0,80}?>++ )?"
_LITERAL = r'(?>"|-?\d[\w.]*+|true|false)'
_NEW = rf"new\s++(?P<root>\w++) {_GENERICS}{ARGUMENTS}"
_REFERENCE = rf"(?>new\s++)?+(?:(?:{REFERENCE_WORDS})(?P=root)|(?P=root)(?:{REFERENCE_WORDS}))\b"
_DECLARATION = _compile(
    rf"(?P<type>[A-Z]\w*+|var)(?=[\s<]) {_GENERICS}(?P<name>\w++) (?>= new\s++(?P<new>\w++)|[=;:])"
)
_EXPECTED = _compile(rf"assertEquals \( (?P<expected>(?>[^(),;]++|{ARGUMENTS})++), (?!{_LITERAL} [,)])")
_STATIC_FIELD = _compile(
    r"((?>final\s++)?+static\s[^;=(){}]{0,200}?)\b(\w++) [=;] (\w++ \. (?>of|copyOf|unmodifiable))?"
)


class _Weakness(NamedTuple):
    """A weak pattern. If it has the group `root`, that must be a students' class or a variable of one."""

    pattern: re.Pattern[str]
    advice: str


_WEAKNESSES = (
    _Weakness(
        # With two new objects, `equals` itself is the subject of the test.
        _compile(rf'assertEquals \( (?>" , )?+{_NEW} , (?!new\b)[\w.]++ \('),
        "the expected value has a class that students write, so an `equals` that is always true passes: "
        "compare the result's numbers and strings",
    ),
    _Weakness(
        _compile(
            r"(?!String|Integer|Long|Double|Boolean|Character)[A-Z]\w*+\s++(?P<name>\w++) = (?>new\s++)?+"
            rf"(?P<root>\w++)[^{{}}]{{0,400}}?assertEquals \( (?P=name) , {_REFERENCE}"
        ),
        "this result is compared by its own `equals`, which a submission can make always true: make the "
        "reference's value the first argument of `assertEquals`",
    ),
    _Weakness(
        _compile(rf"if \( Math \. abs {ARGUMENTS} >=? \d++(?>\.\d|[eE]-)[\w.-]*+ \) \{{? fail\b"),
        "`NaN` passes this comparison: use `assertEquals` with a tolerance",
    ),
    _Weakness(
        _compile(
            r"try \{(?=[^{}]*?\bassert)[^{}]*+\} catch \( InterruptedException \w++ \) "
            r"\{ (?>\w++ \. printStackTrace \( \) ; )?\}"
        ),
        "a submission that interrupts the test skips these assertions: let the test throw the exception",
    ),
    _Weakness(
        _compile(
            r"RandomGenerator(?>Factory)?+ \. (?>getDefault|of)\b"
            r"|(?>Random(?>Generator)?+\s++\w++ =|\w++ [,(]) ThreadLocalRandom \. current \( \) [;,)]"
        ),
        "a submission shares this generator, and can draw from it until an easy input is next: use "
        "`new Random()`",
    ),
    _Weakness(
        _compile(r"(?>mock \(|(?<=@)Mock\s++(?>private\s++)?+|implements\s) (?P<root>\w++)"),
        "students declare the type of this mock or fake, so a submission can bypass it: provide the type",
    ),
)


def describe_weak_tests(tests: Sequence[SourceFile], submitted: Collection[str]) -> Iterator[str]:
    """Yield a note for each kind of weakness, given the simple names of the classes that students write."""
    codes = {source.path: blank_tokens(source.text) for source in tests}
    roots = {path: _find_roots(code, submitted) for path, code in codes.items()}
    for pattern, advice in _WEAKNESSES:
        places = [
            (path, found.start())
            for path, code in codes.items()
            for found in pattern.finditer(code)
            if "root" not in pattern.groupindex or found["root"] in roots[path]
        ]
        if places:
            path, offset = places[0]
            line = codes[path].count("\n", 0, offset) + 1
            others = f" (and {len(places) - 1} more)" if places[1:] else ""
            yield f"{path}:{line}{others}: {advice}"


def describe_steered_references(helpers: Iterable[SourceFile], submitted: Collection[str]) -> Iterator[str]:
    """Yield a note for each reference solution that uses one of the students' classes."""
    for source in helpers:
        used = sorted(set(re.findall(r"\w+", blank_tokens(source.text))).intersection(submitted))
        if used and any(map(is_named_like_reference, source.types)):
            yield f"{source.path} uses the students' {used[0]}, so a submission can steer its answers"


def doubt_unchecked_fields(allowed: Iterable[str], sources: Sequence[SourceFile]) -> Iterator[Doubt]:
    """Yield a doubt for each field that the guard can't check with the solution, and that others can get."""
    for field in (name.removesuffix(UNCHECKED) for name in allowed if name.endswith(UNCHECKED)):
        owner, name = re.split(r"[.$]", field)[-2:]
        use = _compile(rf"(?>{owner} \. |return\s++){name}\b(?! \. contains)|import\s++static[^;]*{owner}\.")
        if any(use.search(blank_tokens(source.text)) for source in sources):
            yield Doubt(
                f"with threads, callbacks or so many values, a submission can change {field} unnoticed",
                (
                    Answer("let the tests compute what they expect from their own copy"),
                    confirm(f"variable {field}", "no expected value depends on it, or it can't be changed"),
                ),
            )


def list_open_expectations(source: SourceFile, tests: Sequence[SourceFile]) -> list[str]:
    """Return the changeable static fields of a source from which the tests compute an expected value."""
    code = "\n".join(blank_tokens(test.text) for test in tests)
    expected = " ".join(found["expected"] for found in _EXPECTED.finditer(code))
    fields = {
        name
        for head, name, immutable in _STATIC_FIELD.findall(blank_tokens(source.text))
        if "final" not in head or (re.search(r"[<\[]", head) and not immutable)
    }
    return sorted(
        f"{owner}.{name}"
        for owner, name in set(re.findall(r"\b(\w++)\.(\w++)", expected))
        # A test that assigns the field chooses its value.
        if owner in source.types and name in fields and not re.search(rf"\b{owner}\.{name}\s*+=(?!=)", code)
    )


def _find_roots(code: str, submitted: Collection[str]) -> set[str]:
    """Return the students' classes, and the variables that are declared only with such a type."""
    own, others = set(submitted), set[str]()
    for found in _DECLARATION.finditer(code):
        type_name = found["new"] if found["type"] == "var" else found["type"]
        (own if type_name in submitted else others).add(found["name"])
    return own - others
