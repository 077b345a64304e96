"""Runs a suite with the solution and with many faulty versions in one JVM, where a worker can decide them.

The worker runs each of them equally often, in an order that it draws. A test that ignores the version can't
know in which runs it should fail, even if it counts them.
"""

from __future__ import annotations

import math
from collections.abc import Sequence

import attrs
from msgspec.structs import replace

from cluster.teaching.scoring.model.verdict import Verdict
from cluster.teaching.scoring.parts.faulty.repeats import plan_shuffled
from cluster.teaching.scoring.parts.faulty.runs import CORRECT, Versions
from cluster.teaching.scoring.parts.faulty.suite import Suite
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.rounds import Rounds, gather
from cluster.wire.jobs import VariantStatus

_GROUP_MAX = 15
"""Faulty versions in one job. More jobs spread a student over more workers."""

_TRIES_MAX = 4
"""Jobs for one group. Each leaves out a further version that the worker could not decide."""

_DECIDED = frozenset({VariantStatus.STABLE, VariantStatus.UNSTABLE})


@attrs.frozen
class Group:
    """The versions that have shared a JVM.

    Attributes:
        results: by name, with the solution's. Empty if the worker decided nothing, or if a result varied.
        is_unstable: the runs of one of them did not agree.
    """

    results: dict[str, ProgramOutcome] = attrs.Factory(dict)
    is_unstable: bool = False


def run_shared(versions: Versions, suite: Suite, names: Sequence[str]) -> Rounds[list[Group]]:
    """Run these faulty versions in groups. Those without a result need a JVM for each run."""
    names = [name for name in names if versions.is_variant(name)]
    count = math.ceil(len(names) / _GROUP_MAX)
    return (yield from gather([_run_group(versions, suite, names[at::count]) for at in range(count)]))


def _run_group(versions: Versions, suite: Suite, faulty: Sequence[str]) -> Rounds[Group]:
    names = [CORRECT, *faulty]
    for _try in range(min(_TRIES_MAX, len(faulty))):
        (result,) = yield [versions.build_shared_task(suite, names, plan_shuffled(len(names) - 1))]
        if len(result.variants) != len(names):  # the job failed
            break
        variants = dict(zip(names, result.variants, strict=True))
        statuses = {each.status for each in result.variants}
        if statuses == {VariantStatus.STABLE}:
            passed = ProgramOutcome(Verdict.OK, left_out=result.left_out)
            return Group({name: replace(passed, unit_tests=each.tests) for name, each in variants.items()})
        if statuses <= _DECIDED:
            return Group(is_unstable=True)
        names = [name for name in names if variants[name].status != VariantStatus.UNDECIDED]
        if CORRECT not in names or len(names) == len(variants):
            break
    return Group()
