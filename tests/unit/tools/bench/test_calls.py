"""The page about the calls of reinforcement learning, and the calls themselves."""

from __future__ import annotations

from collections import Counter

from cluster.tools.reports import Percentiles
from tests.support.drop_in.many_calls import KINDS, Burst, Report, calls, format_page


def test_calls_are_of_all_kinds_and_each_program_has_its_inputs() -> None:
    made = list(calls(40, KINDS))
    assert Counter(call.kind for call in made) == {kind: 2 * kind.share for kind in KINDS}
    assert len({call.source for call in made}) == len(made)
    made = list(calls(30, inputs=10))
    assert len({call.source for call in made}) == 3
    assert len({(call.source, call.stdin) for call in made}) == 30
    assert made[1].stdin.startswith("2 3 4 ")
    assert made[1].prints == f"{sum(range(2, 21))} 2\n"


def test_the_page_compares_calls_with_the_commands() -> None:
    spread = Percentiles(1.0, 1.0, 1.0, 1.0, 100)
    cold, warm = Burst(50.0, spread, {"right": 100}, 90.0), Burst(2.0, spread, {"right": 100}, 4.0)
    page = format_page(Report("a machine", (0.1, 1.5), cold, warm, warm, warm, (70.0, 90.0)))
    assert "| `javac` and `java`, cold | 100 | 2.0 | 900 | 1.0 |" in page
    assert "| `/run_code`, each program once | 100 | 50.0 | 40 | 25.0 |" in page
    assert "grew from 70 to 90 MiB" in page
