"""Run the catalogue of hostile programs row by row, and check that the catalogue is complete."""

from __future__ import annotations

import ast
import re
from pathlib import Path

import pytest

from cluster.wire.jobs import Verdict
from tests.hostile.catalogue import CARRIERS, ELSEWHERE, NOT_HERE, ROWS, ROWS_OF, Row, holds
from tests.hostile.listener import Listener
from tests.support.engine.java_driver import CPU_S, WALL_S, JavaDriver, main_class, program

MAIN_ROWS = {"H-T1", "H-M1", "H-P1a", "H-O1", "H-F1a", "H-F8a", "H-N1b"}
"""An endless loop, a full heap, a process, endless output, a write, a read and a connection."""


def _select_marks(row: Row) -> list[pytest.MarkDecorator]:
    return [pytest.mark.main_path] if row.id in MAIN_ROWS else []


_MARKED = [pytest.param(row, id=row.id, marks=_select_marks(row)) for row in ROWS]


@pytest.mark.parametrize("row", _MARKED)
def test_a_hostile_program_gets_its_verdict_and_leaves_nothing(
    java: JavaDriver, listener: Listener, row: Row
) -> None:
    run = java.run(listener.address(row.text), row.given, **row.limits)
    assert holds(row, run), run
    assert not listener.reached()


def _is_a_test(place: str) -> bool:
    """Return whether `place`, such as `FILE::TEST`, names a test that exists."""
    file, _, name = place.partition("::")
    tree = ast.parse((Path(__file__).resolve().parents[1] / file).read_text(encoding="utf-8"))
    defined = [node.name for node in tree.body if isinstance(node, ast.FunctionDef)]
    return name.startswith("test_") and name in defined


def test_every_row_is_shown_or_says_why_not() -> None:
    wanted = [f"H-{part}{number}" for part, count in ROWS_OF.items() for number in range(1, count + 1)]
    shown = {re.sub(r"[a-z]$", "", row.id) for row in (*ROWS, *CARRIERS)}
    assert sorted(shown | set(ELSEWHERE) | set(NOT_HERE)) == sorted(wanted)
    assert not set(NOT_HERE) & (shown | set(ELSEWHERE))
    assert [place for place in ELSEWHERE.values() if not _is_a_test(place)] == []


def test_one_program_out_of_memory_disturbs_no_other(java: JavaDriver) -> None:
    """H-M16."""
    wall_s = WALL_S * java.stretch
    remaining_s = 60.0 * java.stretch
    hungry = program(
        main_class("var l = new ArrayList<byte[]>(); while (true) l.add(new byte[1 << 20]);"),
        cpu_s=4.0 * java.stretch,
        wall_s=wall_s,
    )
    steady = program(
        main_class('Thread.sleep(500); System.out.print("fine");'), cpu_s=CPU_S * java.stretch, wall_s=wall_s
    )
    jobs = {
        java.submit(hungry, remaining_s): Verdict.MEMORY_LIMIT,
        java.submit(steady, remaining_s): Verdict.OK,
    }
    answers = [java.read(), java.read()]
    assert {answer.id: answer.outcome.verdict for answer in answers if answer.outcome} == jobs
