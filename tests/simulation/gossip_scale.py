"""`python -m tests.simulation.gossip_scale`: the gossip core at 10 to 500 nodes.

For each size and loss: one node is killed and its detection is timed, in rounds; false failures of live
nodes are counted, also while some are paused; bytes and CPU time are per node and virtual
second. Then the node returns, says that it is about to leave, and two halves part and meet again. Written as
a table and a plot.
"""

from __future__ import annotations

import argparse
import math
import sys
import time
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from pathlib import Path

import attrs
import msgspec

from cluster.config import GossipSettings
from cluster.ids import NodeId, Status
from tests.simulation.chance import Stream
from tests.simulation.clock import SECOND
from tests.simulation.console import print_line
from tests.simulation.gossip_world import GossipWorld

T = 1.0
SETTINGS = GossipSettings(interval_s=T)
SIZES = (10, 50, 100, 300, 500)
IN_TABLE = (10, 100, 500)
"""Sizes whose rows are on the page; its plot has all."""
LOSSES = (0.0, 0.2, 0.5)
SETTLED_S = 30.0
"""Time until all timeouts are normal again after the start (G4), and every node's metadata is known."""

QUIET_S = 10.0
DETECT_S = 26.0
TURN_S = 30.0
"""Length of a turn of `endure`: a kill, its detection, and the node's return."""

PART_MIN = 5.0
"""Minutes that `--endure` simulates in one cluster; an interrupted run loses the clusters not yet done."""


COLUMNS = ("first", "all", "kB/s", "joined", "leaving", "healed")

HOUR_COLUMNS = (
    *("loss", "minutes", "kills"),
    *("one knows: p50", "p99", "all know: p99", "worst"),
    *("chances", "false"),
)


class Measurement(msgspec.Struct, frozen=True):
    """Results of one size and loss rate; detection in rounds, -1 where some nodes did not notice in time."""

    nodes: int
    loss: float
    first: float
    median: float
    last: float
    false: int
    pair_rounds: int
    bytes_s: float
    start_bytes_s: float
    cpu_ms_s: float
    joined: float
    leaving: float
    healed: float


@attrs.define
class Meter:
    """Bytes and CPU time between two moments."""

    world: GossipWorld
    bytes: int = 0
    cpu: float = 0.0
    at: int = 0

    def start(self) -> None:
        """Start measuring."""
        self.bytes = self._bytes()
        self.cpu = time.process_time()
        self.at = self.world.now

    def read(self) -> tuple[float, float]:
        """Return bytes, and milliseconds of CPU time, per node and virtual second."""
        seconds = (self.world.now - self.at) / SECOND * len(self.world.members)
        cpu = 1000 * (time.process_time() - self.cpu)
        return (self._bytes() - self.bytes) / seconds, cpu / seconds

    def _bytes(self) -> int:
        return sum(member.sent_bytes for member in self.world.members.values())


def measure(nodes: int, loss: float, seed: int, *, whole: bool) -> Measurement:
    """Measure one cluster; `whole`: also a join, a leave and a healed partition (takes as long again)."""
    ids = list(range(1, nodes + 1))
    world = GossipWorld(seed, settings=SETTINGS, loss=loss, seeds=ids)
    for node in ids:
        world.start(node)
    meter = Meter(world)
    meter.start()
    world.run(SETTLED_S)
    start_bytes_s, _ = meter.read()
    world.status_changes.clear()
    meter.start()
    world.run(QUIET_S)
    bytes_s, cpu = meter.read()
    victim = world.chance.stream("victim").pick(tuple(ids))
    seen = _kill(world, victim)
    complete = len(seen) >= nodes - 1
    false = _count_false_failures(world, victim)
    joined, leaving, healed = (
        _measure_join_leave_and_heal(world, ids, victim) if whole else (-1.0, -1.0, -1.0)
    )
    return Measurement(
        nodes,
        loss,
        seen[0] if seen else -1.0,
        seen[len(seen) // 2] if seen else -1.0,
        seen[nodes - 2] if complete else -1.0,
        false,
        int((QUIET_S + DETECT_S) / T) * nodes * (nodes - 1),
        bytes_s,
        start_bytes_s,
        cpu,
        joined,
        leaving,
        healed,
    )


def _measure_join_leave_and_heal(
    world: GossipWorld, ids: list[int], victim: int
) -> tuple[float, float, float]:
    """Return three times, in rounds.

    They are those until a returned node's metadata is known everywhere, until it is known everywhere that the
    node drains, and until all nodes are ALIVE to each other again after a partition.
    """
    world.start(victim, boot=1_700_000_100, configured=ids)
    joined = _count_rounds_until(world, 80, lambda: _is_metadata_known(world, victim))
    world.members[victim].core.update_metadata(world.now / SECOND, draining=True)
    leaving = _count_rounds_until(world, 80, lambda: _is_metadata_known(world, victim, draining=True))
    half = set(ids[: len(ids) // 2])
    world.cut = lambda sender, to: (sender in half) != (to in half)
    world.run(14 * T)
    world.cut = lambda _sender, _to: False
    return joined, leaving, _count_rounds_until(world, 40, world.knows_all)


def _is_metadata_known(world: GossipWorld, node: int, *, draining: bool = False) -> bool:
    boot = world.members[node].boot
    metadata = (member.core.metadata(NodeId(node)) for member in world.members.values())
    return all(held is not None and held.boot == boot and held.draining == draining for held in metadata)


class EnduranceResult(msgspec.Struct, frozen=True):
    """Results of a long simulation in which now and then a node is killed, and comes back.

    Attributes:
        chances: pairs of nodes times rounds in which false failures were looked for.
        heard: number of nodes that noticed a killed one, by tenths of a round since the kill.
        everybody: for each kill, rounds until all nodes had noticed it; -1 where some did not in time.
    """

    nodes: int
    loss: float
    seed: int
    minutes: float
    chances: int
    false: int
    heard: dict[int, int]
    everybody: list[float]


def endure(nodes: int, loss: float, minutes: float, seed: int) -> EnduranceResult:
    """Simulate one cluster for so many minutes; each kill with its recovery takes half a minute."""
    ids = list(range(1, nodes + 1))
    world = GossipWorld(seed, settings=SETTINGS, loss=loss, seeds=ids)
    for node in ids:
        world.start(node)
    world.run(SETTLED_S)
    victims = world.chance.stream("victim")
    turns = round(minutes * 60 / TURN_S)
    false = 0
    heard = Counter[int]()
    everybody = []
    victim = 0
    for turn in range(1, turns + 1):
        world.status_changes.clear()
        victim = next_victim(victims, ids, victim)
        seen = _kill(world, victim)
        world.start(victim, boot=1_700_000_000 + 100 * turn, configured=ids)
        world.run(TURN_S - DETECT_S)
        false += _count_false_failures(world, victim)
        heard.update(math.ceil(10 * rounds) for rounds in seen)
        everybody.append(round(seen[-1], 2) if len(seen) == nodes - 1 else -1.0)
        progress = f"all after {everybody[-1]:.1f}, {false} false"
        print_line(f"{nodes} nodes, {loss:.0%} loss, seed {seed}, turn {turn} of {turns}: {progress}")
    chances = int(turns * TURN_S / T) * nodes * (nodes - 1)
    return EnduranceResult(nodes, loss, seed, turns * TURN_S / 60, chances, false, dict(heard), everybody)


def next_victim(victims: Stream, ids: Sequence[int], last: int) -> int:
    """Draw the next node to kill, never the last one again.

    Many nodes may still show that one as FAILED, and so can't detect its failure anew.
    """
    while (victim := victims.pick(tuple(ids))) == last:
        pass
    return victim


def _kill(world: GossipWorld, victim: int) -> list[float]:
    """Kill a node; return after how many rounds each of the others showed it as FAILED, sorted."""
    world.kill(victim)
    killed = world.now
    before = len(world.status_changes)
    world.run(DETECT_S)
    return sorted(
        (at - killed) / SECOND / T
        for at, by, of, status in world.status_changes[before:]
        if of == victim and status is Status.FAILED and by in world.members
    )


def _count_false_failures(world: GossipWorld, victim: int) -> int:
    """Count how often a node that lives was shown as FAILED."""
    return sum(status is Status.FAILED and of != victim for _, _, of, status in world.status_changes)


def _count_rounds_until(world: GossipWorld, most: int, done: object) -> float:
    assert callable(done)
    began = world.now
    for _ in range(2 * most):
        if done():
            return (world.now - began) / SECOND / T
        world.run(T / 2)
    return -1.0


def pauses(nodes: int, seed: int) -> tuple[int, int]:
    """Let a tenth of the nodes pause for 3 rounds again and again; return (pauses, false failures)."""
    world = GossipWorld(seed, settings=SETTINGS, seeds=range(1, nodes + 1))
    for node in range(1, nodes + 1):
        world.start(node)
    world.run(SETTLED_S)
    world.status_changes.clear()
    draw = world.chance.stream("pauses")
    count = 0
    for _ in range(6):
        for node in draw.sample(tuple(world.members), max(1, nodes // 10)):
            world.pause(node, 3 * T)
            count += 1
        world.run(5 * T)
    return count, sum(status is Status.FAILED for _, _, _, status in world.status_changes)


def format_page(rows: list[Measurement], pause_results: list[tuple[int, int, int]]) -> str:
    """The page, in Markdown."""
    false = sum(row.false for row in rows)
    checks = sum(row.pair_rounds for row in rows)
    paused = sum(count for _, count, _ in pause_results)
    wrong = sum(false for _, _, false in pause_results)
    lines = [
        "# Gossip at scale",
        "",
        "Simulated clusters. Each second (a *round*), a node informs 3 others. Messages take 0.2 to 10 ms.",
        "Command: `python -m tests.simulation.gossip_scale`",
        "",
        f"{false} running nodes were seen as FAILED in {checks:,} checks, and {wrong} paused nodes in "
        f"{paused} pauses of 3 rounds.",
        "",
        "| column | meaning (times in rounds; -1: too late, or not measured) |",
        "| --- | --- |",
        "| first, all | until one node, and all nodes, see a killed node as FAILED |",
        "| kB/s | sent by each node, with all headers |",
        "| joined | until all nodes know the metadata of a node that came back |",
        "| leaving | until all nodes know that a node is going to stop |",
        "| healed | until all nodes see each other as ALIVE, after a network partition of 14 rounds |",
        "",
        f"| nodes | loss | {' | '.join(COLUMNS)} |",
        "| ---: " * (2 + len(COLUMNS)) + "|",
        *(
            f"| {r.nodes} | {r.loss:.0%} | {r.first:.1f} | {r.last:.1f} | {r.bytes_s / 1000:.1f} "
            f"| {r.joined:.1f} | {r.leaving:.1f} | {r.healed:.1f} |"
            for r in rows
            if r.nodes in IN_TABLE
        ),
        "",
        "![detection over size](gossip.svg)",
    ]
    return "\n".join(lines) + "\n"


def format_endurance_page(nodes: int, parts: list[EnduranceResult]) -> str:
    """The results of the long simulations, a row for each loss rate, in Markdown."""
    minutes: Counter[float] = Counter()
    for part in parts:
        minutes[part.loss] += round(part.minutes)
    asked = " ".join(f"{loss:g}:{minutes[loss]}" for loss in sorted(minutes))
    lines = [
        "# Gossip for an hour",
        "",
        f"A simulated cluster of {nodes} nodes whose messages take 0.2 to 10 ms.",
        f"Every 30 s a node is killed; it comes back after {DETECT_S:.0f} s.",
        f"Command: `python -m tests.simulation.gossip_scale --endure {asked} --processes 2`",
        "",
        "*One knows* and *all know*: rounds until one node, and all nodes, see the killed node as FAILED",
        "(-1: too late). *False*: running nodes that were seen as FAILED, out of *chances* checks.",
        "",
        f"| {' | '.join(HOUR_COLUMNS)} |",
        "| ---: " * len(HOUR_COLUMNS) + "|",
    ]
    for loss in sorted(minutes):
        of = [part for part in parts if part.loss == loss]
        heard = sum((Counter(part.heard) for part in of), Counter())
        known = sorted(tenths / 10 for tenths in heard.elements())
        everybody = sorted((rounds for part in of for rounds in part.everybody), key=lambda r: (r < 0, r))
        lines.append(
            f"| {loss:.0%} | {minutes[loss]} | {len(everybody)} "
            f"| {_quantile(known, 0.5):.1f} | {_quantile(known, 0.99):.1f} "
            f"| {_quantile(everybody, 0.99):.1f} | {everybody[-1]:.1f} "
            f"| {sum(part.chances for part in of)} | {sum(part.false for part in of)} |"
        )
    return "\n".join(lines) + "\n"


def _quantile(ordered: list[float], share: float) -> float:
    """Return the smallest value that this share of the values does not exceed (nearest rank)."""
    return ordered[math.ceil(share * len(ordered)) - 1]


def plot_detection(rows: list[Measurement]) -> str:
    """Plot the rounds until all nodes detect a failure over the cluster size, one line for each loss rate."""
    width = 640
    height = 360
    left = 60
    bottom = 320
    colours = {0.0: "#1b6ca8", 0.2: "#c8731a", 0.5: "#a32a4e"}
    top = max(20.0, *(row.last for row in rows))

    def x(nodes: int) -> float:
        return left + 540 * SIZES.index(nodes) / (len(SIZES) - 1)

    def y(rounds: float) -> float:
        return bottom - 280 * rounds / top

    parts = [
        f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif">',
        '<rect width="640" height="360" fill="white"/>',
        '<text x="60" y="24" font-size="15">Rounds until every node knows of a failure</text>',
    ]
    for mark in range(0, int(top) + 1, 5):
        at = f"{y(mark):.0f}"
        parts.append(f'<line x1="{left}" x2="600" y1="{at}" y2="{at}" stroke="#ddd"/>')
        parts.append(f'<text x="36" y="{at}" font-size="12">{mark}</text>')
    parts.extend(f'<text x="{x(nodes) - 10:.0f}" y="340" font-size="12">{nodes}</text>' for nodes in SIZES)
    for place, loss in enumerate(LOSSES):
        points = [(row.nodes, row.last) for row in rows if row.loss == loss and row.last >= 0]
        line = " ".join(f"{x(nodes):.0f},{y(rounds):.1f}" for nodes, rounds in points)
        colour = colours[loss]
        parts.append(f'<polyline points="{line}" fill="none" stroke="{colour}" stroke-width="2"/>')
        parts.extend(f'<circle cx="{x(n):.0f}" cy="{y(r):.1f}" r="3" fill="{colour}"/>' for n, r in points)
        label = f'fill="{colour}" font-size="13">{loss:.0%} loss</text>'
        parts.append(f'<text x="{430 + 70 * place}" y="24" {label}')
    return "\n".join([*parts, "</svg>"]) + "\n"


def _job(nodes: int, loss: float | None, whole: int) -> Measurement | tuple[int, int, int]:
    """Measure a row of the table; without a loss rate, the row about pauses."""
    if loss is None:
        return nodes, *pauses(nodes, seed=nodes)
    return measure(nodes, loss, seed=nodes, whole=nodes <= whole)


def _run_endurance(nodes: int, durations: list[tuple[float, float]], processes: int, into: Path) -> int:
    """Run the long simulations in parts, and write their table; return 1 if a failure was false or missed.

    Each part that is done is kept in `gossip-hour.jsonl`, so that the rest may be run another day.
    """
    kept = into / "gossip-hour.jsonl"
    lines = kept.read_bytes().splitlines() if kept.exists() else []
    parts = [msgspec.json.decode(line, type=EnduranceResult) for line in lines]
    done = {(part.nodes, part.loss, part.seed) for part in parts}
    jobs = [
        (nodes, loss, PART_MIN, nodes + n)
        for loss, minutes in durations
        for n in range(round(minutes / PART_MIN))
    ]
    todo = [
        (size, loss, minutes, seed) for size, loss, minutes, seed in jobs if (size, loss, seed) not in done
    ]
    with ProcessPoolExecutor(processes) as pool:
        for future in as_completed([pool.submit(endure, *job) for job in todo]):
            parts.append(future.result())
            with kept.open("ab") as file:
                file.write(msgspec.json.encode(parts[-1]) + b"\n")
            (into / "gossip-hour.md").write_text(format_endurance_page(nodes, parts), encoding="utf-8")
    return int(any(part.false or -1.0 in part.everybody for part in parts))


def _parse_loss_and_minutes(text: str) -> tuple[float, float]:
    loss, _, minutes = text.partition(":")
    try:
        given = float(loss), float(minutes)
    except ValueError:
        given = -1.0, 0.0
    if not (0 <= given[0] < 1 and 0 < given[1] < math.inf):
        raise argparse.ArgumentTypeError(f"{text!r} is no LOSS:MINUTES, such as 0.2:60")
    return given


def main() -> int:
    """Measure; write `gossip.md` and `gossip.svg` after each row, so that a long run shows its progress."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--into", type=Path, help="default: build")
    parser.add_argument("--most", type=int, default=max(SIZES), help="the largest size")
    parser.add_argument("--whole", type=int, default=max(SIZES), help="joins and heals up to this size")
    parser.add_argument(
        "--endure",
        type=_parse_loss_and_minutes,
        nargs="+",
        metavar="LOSS:MINUTES",
        help="only this: so long a time with a kill each half minute; writes gossip-hour.md",
    )
    parser.add_argument("--processes", type=int, default=1)
    given = parser.parse_args()
    if given.into is None:
        given.into = Path("build")
        given.into.mkdir(parents=True, exist_ok=True)
    if not given.into.is_dir():
        parser.error(f"--into: {given.into} is no directory")
    if given.processes < 1 or given.most < min(SIZES):
        parser.error(f"--processes: at least 1; --most: at least {min(SIZES)} nodes")
    if given.endure:
        return _run_endurance(given.most, given.endure, given.processes, given.into)
    rows: list[Measurement] = []
    pause_results: list[tuple[int, int, int]] = []
    jobs = [(n, loss, given.whole) for n in SIZES if n <= given.most for loss in (*LOSSES, None)]
    with ProcessPoolExecutor(given.processes) as pool:
        for result in pool.map(_job, *zip(*jobs, strict=True)):
            print_line(str(result))
            if isinstance(result, Measurement):
                rows.append(result)
            else:
                pause_results.append(result)
            (given.into / "gossip.md").write_text(format_page(rows, pause_results), encoding="utf-8")
            (given.into / "gossip.svg").write_text(plot_detection(rows), encoding="utf-8")
    return 0


if __name__ == "__main__":
    sys.exit(main())
