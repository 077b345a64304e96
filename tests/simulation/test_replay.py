"""`replay --canary` prints what the simulator found with a mutation, and shrinks its schedule."""

from __future__ import annotations

from pathlib import Path

import msgspec
import pytest

from tests.simulation import __main__ as cli
from tests.simulation import absence_sweep, mutations
from tests.simulation.canaries import generate_canary_schedule
from tests.simulation.generate import generate
from tests.simulation.schedule import Knobs, dump, load


def replay(monkeypatch: pytest.MonkeyPatch, *words: str) -> int:
    monkeypatch.setattr("sys.argv", ["simulation", "replay", *words])
    return cli.main()


@pytest.mark.exhaustive
def test_replay_prints_and_shrinks_the_violation_of_a_canary(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """Afterwards the cores work as before: without the mutation the small schedule holds."""
    plain = tmp_path / "plain.json"
    small = tmp_path / "small.json"
    plain.write_bytes(dump(msgspec.structs.replace(generate(0), faults=(), requests=(), chaos_ms=2000)))
    canary = ("--canary", "promise not durable")
    assert replay(monkeypatch, str(plain), *canary) == 1
    output = capsys.readouterr().out
    assert "seed 0: peers" in output
    assert "I2 node" in output
    assert replay(monkeypatch, str(plain), *canary, "--quiet", "--shrink", str(small)) == 1
    assert load(small.read_bytes()).knobs == Knobs()
    assert replay(monkeypatch, str(small), "--quiet") == 0


def test_a_canary_of_gossip_alone_has_no_schedule(
    monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    assert replay(monkeypatch, "0", "--canary", "tombstone forgotten") == cli.USAGE
    assert "gossip alone" in capsys.readouterr().out


def test_a_canary_is_replayed_with_the_schedule_of_its_search() -> None:
    assert generate_canary_schedule(mutations.DUPLICATE_DISPATCH, 3) == absence_sweep.generate(3)
    assert generate_canary_schedule("no fsync", 3) == generate_canary_schedule(None, 3) == generate(3)
