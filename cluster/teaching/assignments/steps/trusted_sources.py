"""Warns of the teacher's sources that reflect: protected tests let a submission call them unchecked."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from cluster.formatting import abbreviate
from cluster.source.junit_source import declares_tests
from cluster.source.lexer import mask_code
from cluster.teaching.scoring.model.assignment import Role, SourceFile
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.points.source_roles import find_reachable

_REFLECTION = re.compile(
    r"\b(?:getDeclared(?:Constructor|Field|Method)s?|setAccessible|Object(?:In|Out)putStream|MethodHandles"
    r"|Class\s*+\.\s*+forName|lang\s*+\.\s*+reflect\s*+\.(?!\s*+(?:Array|Modifier|Type)\b)|XML(?:De|En)coder"
    r"|loadClass|ServiceLoader|ResourceBundle|Atomic\w+FieldUpdater)"
)
_STACK_TRACE = re.compile(
    r"\b(?:getStackTrace|getAllStackTraces|StackWalker|setErr|printStackTrace\s*+\(\s*+[^)])"
)


def describe_reflecting_sources(rubric: Rubric) -> Iterator[str]:
    """Yield a warning if starter code, provided classes or the tests' helpers reflect or serialize."""
    if not rubric.policy.is_protected or not rubric.assignment.tests:
        return
    sources = rubric.assignment.select(Role.STUDENT, Role.FALLBACK, Role.PROVIDED, Role.TEST)
    if rubric.policy.is_strict:
        # A submission can call only the classes under `trusted`, and through them those that they use.
        simple_names = [name.rpartition(".")[2] for name in rubric.policy.trusted]
        sources = find_reachable(rubric.assignment.locked, simple_names)
        if paths := _search(sources, _STACK_TRACE):
            yield (
                f"Strict tests trust {abbreviate(paths)}, which can show a submission its stack trace: "
                "call only `printStackTrace()` there, without an argument"
            )
    if paths := _search(sources, _REFLECTION):
        yield (
            f"Protected tests trust {abbreviate(paths)}, which a submission can call, although this code "
            "uses reflection or serialization: make sure that it cannot read or change the tests' objects "
            "for its caller"
        )


def _search(sources: Iterable[SourceFile], pattern: re.Pattern[str]) -> list[str]:
    """Return the paths of the sources whose code matches, apart from test classes."""
    matching = [source for source in sources if pattern.search(mask_code(source.text))]
    return [source.path for source in matching if not declares_tests(source.text)]
