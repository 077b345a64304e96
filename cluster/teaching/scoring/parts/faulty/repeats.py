"""Chooses how often the solution and each faulty version run, so that luck earns no points.

A test that ignores the version and fails with probability p looks like a catch if it passes in all `a` runs
of the solution and fails in all `b` runs of the version: (1 - p)^a p^b. Its author chooses p.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import lru_cache
from itertools import count
from math import comb
from typing import NamedTuple

CHANCE_MAX = 0.001
"""The highest probability that such tests earn a version's points. Each of two confirmations has half."""

_PROBABILITIES = [step / 500 for step in range(1, 500)]
_RUNS_MAX = 40


class Repeats(NamedTuple):
    """The runs of the solution, and those of each faulty version."""

    correct: int
    faulty: int


@lru_cache(maxsize=256)
def plan_unanimous(versions: int) -> Repeats:
    """Return the runs after which catches count if no run contradicts another.

    The number of tests does not matter, because all must agree. Each other version adds evidence: it is
    missed in its only run, or caught in all.
    """
    return _plan(versions, lambda p, runs: (1 - p + p**runs) ** (versions - 1))


@lru_cache(maxsize=256)
def plan_individual(versions: int, tests: int) -> Repeats:
    """Return the runs after which a version counts if one of so many tests has caught it in all of them."""
    return _plan(versions, lambda _p, _runs: tests)


@lru_cache(maxsize=256)
def plan_shuffled(versions: int) -> int:
    """Return how often the solution and each version run in a random order, if no run may contradict another.

    The runs need not be independent. Tests that ignore the version may fail at any positions, but these must
    be exactly the runs of the given version and of some others.
    """

    def find_chance(runs: int) -> float:
        total = (versions + 1) * runs
        return max(
            comb(versions - 1, others) / comb(total, (others + 1) * runs) for others in range(versions)
        )

    return next(runs for runs in count(2) if find_chance(runs) <= CHANCE_MAX / 2)


def _plan(versions: int, factor: Callable[[float, int], float]) -> Repeats:
    """Return the fewest jobs for which no probability exceeds the limit."""
    plans = []
    for faulty in range(2, _RUNS_MAX):
        weights = [(1 - p, p**faulty * factor(p, faulty)) for p in _PROBABILITIES]
        correct = 1
        for passes, weight in weights:
            correct = next(runs for runs in count(correct) if passes**runs * weight <= CHANCE_MAX / 2)
        plans.append(Repeats(correct, faulty))
    return min(plans, key=lambda plan: plan.correct + versions * plan.faulty)
