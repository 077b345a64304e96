"""The hints for beginners' errors, with the real compiler's diagnostics."""

import pytest

from cluster.gateway.hints.finder import find_hints
from cluster.wire.jobs import Program, Source, Verdict
from tests.support.programs.beginner_errors import COMMON, FURTHER, LOOKALIKES, WITHOUT_STATIC

CASES = COMMON | FURTHER


def run(java, source, name="Main.java"):
    return java.outcome(Program((Source(name, source),)))


@pytest.mark.parametrize("name", [*COMMON, *FURTHER])
def test_a_common_error_gets_its_hint_or_only_javacs_text(java, name):
    case = CASES[name]
    outcome = run(java, case.source)
    hints = find_hints(outcome, None)
    assert [(hint.code, hint.file, hint.line) for hint in hints] == (
        [(case.code, "Main.java", case.line)] if case.code else []
    ), outcome.compilation
    assert case.words in (hints[0].message if hints else outcome.compilation.text)
    assert (outcome.verdict is Verdict.OK) == (not case.words)


@pytest.mark.parametrize("name", LOOKALIKES)
def test_a_similar_error_gets_no_hint(java, name):
    outcome = run(java, LOOKALIKES[name])
    assert (outcome.verdict, find_hints(outcome, None)) == (Verdict.COMPILE_ERROR, ())


@pytest.mark.parametrize("name", ["", "Main.java", "src/Main.java"])
def test_a_wrong_main_is_located_at_its_declaration(java, name):
    (hint,) = find_hints(run(java, WITHOUT_STATIC.replace("public void", "private void"), name), None)
    assert (hint.code, hint.file, hint.line) == ("wrong_main", name or "Main.java", 3)
