"""Warns of methods that are marked as tests, and that JUnit would pass over silently."""

from __future__ import annotations

from collections.abc import Generator, Sequence

import msgspec

from cluster.java.compile.line_numbers import Lines, read_lines
from cluster.java.compile.tests_finder import IgnoredTest, TestClasses
from cluster.java.vm.protocol import CompilerResponse
from cluster.wire.jobs import IGNORED_TEST_CODE, Compilation, Diagnostic, Source

WARNINGS_MAX = 100
_NAME_MAX = 300


def describe_ignored(test: IgnoredTest) -> str:
    """Return one line that names the test, the cause and the remedy."""
    return f"the test {test.test_class[:_NAME_MAX]}.{test.method[:_NAME_MAX]} does not run: {test.reason}"


def warn_of_ignored(
    compilation: Compilation, answer: CompilerResponse, found: TestClasses, sources: Sequence[Source]
) -> Generator[None, None, Compilation]:
    """Add a warning for each ignored test, in short steps; `sources` are in the compiler's order."""
    warnings = []
    lines: dict[str, Lines] = {}
    for test in found.ignored[:WARNINGS_MAX]:
        name = test.test_class.replace(".", "/")
        if name not in lines:
            lines[name] = yield from read_lines(answer.classes[name])
        file = sources[answer.origins[name]].name
        line = lines[name].methods.get(test.method, 0)
        warnings.append(Diagnostic(file, line, 1, "warning", IGNORED_TEST_CODE, describe_ignored(test)))
    if (more := len(found.ignored) - WARNINGS_MAX) > 0:
        warnings.append(Diagnostic("", 0, 0, "warning", IGNORED_TEST_CODE, f"{more} more tests do not run"))
    text = "".join(
        (f"{warning.file}:{warning.line}: " if warning.file else "") + f"warning: {warning.message}\n"
        for warning in warnings
    )
    return msgspec.structs.replace(
        compilation, diagnostics=(*compilation.diagnostics, *warnings), text=compilation.text + text
    )
