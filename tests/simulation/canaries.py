"""Deliberate mutations of the cores: each breaks one rule, and the sweep must notice.

A mutation that is not found shows that the simulator does not check that rule. The product contains no
mutations: they are patches of the classes under test, applied only here.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import attrs

from tests.simulation import (
    absence_sweep,
    gossip_sweep,
    link_sweep,
    mutations,
    mutations_links,
    mutations_slow,
    mutations_voters,
    offers_sweep,
    slow_sweep,
    takeover_sweep,
    voter_sweep,
)
from tests.simulation.clock import SECOND
from tests.simulation.console import print_line
from tests.simulation.generate import generate
from tests.simulation.schedule import Schedule
from tests.simulation.simulation import Simulation

Patch = tuple[type[Any], str, Any]
Search = Callable[[int], str]


@attrs.frozen
class Canary:
    """One mutation.

    Attributes:
        patches: class, name of its attribute, and the broken replacement.
        search: runs one seed and returns the violation.
        schedule: makes a seed's schedule for a whole cluster; None where the search is of gossip alone.
    """

    name: str
    breaks: str
    patches: tuple[Patch, ...]
    search: Search
    schedule: Callable[[int], Schedule] | None


STALE_PATCH_ERRORS = ("raised: TypeError", "raised: AttributeError", "raised: NameError")
"""Beginnings of violations that the mutation itself causes, when it no longer fits changed cores."""

REPLAY = "python -m tests.simulation replay"

QUIET_S = 10
"""Length of the quiet phase, shorter than in a sweep: a mutation shows early or not at all.

In a few seeds a request is still waiting when it ends; `search_canary` ignores these seeds.
"""


def _run_cluster_seed(seed: int) -> str:
    return Simulation(generate(seed), validate_every=16, quiet_ns=QUIET_S * SECOND).run().violation


_SEARCHES: dict[str, tuple[Search, Callable[[int], Schedule] | None]] = {
    **dict.fromkeys(mutations.GOSSIP, (gossip_sweep.run_seed, None)),
    **dict.fromkeys(mutations_links.MUTATIONS, (link_sweep.run_seed, link_sweep.generate)),
    **dict.fromkeys(mutations_slow.MUTATIONS, (slow_sweep.run_seed, slow_sweep.generate)),
    **dict.fromkeys(mutations_voters.MUTATIONS, (voter_sweep.run_seed, voter_sweep.generate)),
    mutations.DUPLICATE_DISPATCH: (absence_sweep.run_seed, absence_sweep.generate),
    mutations.HEAD_OF_LINE_BLOCKING: (offers_sweep.run_seed, offers_sweep.generate),
    mutations.LEASED_JOBS_CANCELLED: (takeover_sweep.run_seed, takeover_sweep.generate),
}
"""Searches for the mutations that the sweep of whole clusters can't find."""

CANARIES: dict[str, Canary] = {
    name: Canary(name, breaks, patches, *_SEARCHES.get(name, (_run_cluster_seed, generate)))
    for name, (breaks, patches) in mutations.MUTATIONS.items()
}


def generate_canary_schedule(name: str | None, seed: int) -> Schedule:
    """Return a seed's schedule as the search for mutation `name` has it; without a name, as a sweep has it.

    Raises:
        ValueError: the mutation is searched in gossip alone, which has no schedule.
    """
    make = CANARIES[name].schedule if name else generate
    if make is None:
        raise ValueError(f"{name}: gossip alone shows it, and that has no schedule to replay")
    return make(seed)


@contextmanager
def mutated(name: str) -> Iterator[None]:
    """Apply a mutation to the cores while the `with` block runs."""
    saved = [(owner, attribute, owner.__dict__[attribute]) for owner, attribute, _ in CANARIES[name].patches]
    for owner, attribute, broken in CANARIES[name].patches:
        setattr(owner, attribute, broken)
    try:
        yield
    finally:
        for owner, attribute, original in saved:
            setattr(owner, attribute, original)


@attrs.frozen
class CanaryResult:
    """The number of seeds until a mutation was found, and the violation; 0 and empty when it was missed."""

    name: str
    seeds: int
    violation: str
    seconds: float


def search_canary(name: str, seeds_max: int) -> CanaryResult:
    """Run seeds from 0 on until one fails that holds without the mutation.

    A mutation that no longer fits the cores counts as missed.
    """
    began = time.perf_counter()
    search = CANARIES[name].search
    for seed in range(seeds_max):
        with mutated(name):
            violation = search(seed)
        if violation.startswith(STALE_PATCH_ERRORS):
            return CanaryResult(name, 0, f"does not fit the cores any longer: {violation}", 0.0)
        if violation and not search(seed):
            return CanaryResult(name, seed + 1, violation, time.perf_counter() - began)
    return CanaryResult(name, 0, "", time.perf_counter() - began)


def report(seeds_max: int, only: str | None, table: Path | None) -> int:
    """Search for all mutations, or `only` one; print and write the table; return 0 when each was found."""
    names = [only] if only else list(CANARIES)
    found = []
    with ProcessPoolExecutor(max_workers=2) as pool:
        for result in pool.map(search_canary, names, [seeds_max] * len(names)):
            found.append(result)
            missed = f"MISSED {result.violation}"
            word = f"after {result.seeds} seeds: {result.violation}" if result.seeds else missed
            print_line(f"{result.name}: {word[:150]}")
            if result.seeds and CANARIES[result.name].schedule:
                print_line(f"  replay: {REPLAY} {result.seeds - 1} --canary '{result.name}'")
    if table:
        kept = {
            result.name: {"breaks": CANARIES[result.name].breaks, "seeds": result.seeds} for result in found
        }
        table.write_text(json.dumps(kept, indent=1) + "\n", encoding="utf-8")
    return 0 if all(result.seeds for result in found) else 1
