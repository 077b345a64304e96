"""Computations that run programs in rounds, where each round may depend on the results of the one before."""

from __future__ import annotations

from collections.abc import Callable, Generator, Sequence
from itertools import chain, islice
from typing import TypeVar

from cluster.api.steps import StepLoop
from cluster.errors import Unavailable
from cluster.teaching.scoring.model.settings import FILE
from cluster.teaching.scoring.points.responses import ProgramOutcome
from cluster.teaching.scoring.tasks.task import Task
from cluster.wire.jobs import HostFault

T = TypeVar("T")

Rounds = Generator[Sequence[Task], Sequence[ProgramOutcome], T]
"""Yields tasks that may run at the same time, and receives their results in the same order."""


class Unfinished(Unavailable):
    """The cluster did not finish a program from whose result a check draws conclusions."""

    def __init__(self, problem: str, result: ProgramOutcome) -> None:
        is_damaged = result.host_fault == HostFault.DAMAGED  # its message has the operator's remedy
        remedy = "" if is_damaged else f": repeat the command, or raise `limits` in {FILE}"
        super().__init__(problem + remedy)
        self.problem = problem


def observe(rounds: Rounds[T], on_result: Callable[[Task, ProgramOutcome], None]) -> Rounds[T]:
    """Act as `yield from rounds`, but pass each result to a function first."""
    for tasks in (loop := StepLoop(rounds)):
        loop.result = yield tasks
        for task, result in zip(tasks, loop.result, strict=True):
            on_result(task, result)
    return loop.value


def require_runs(rounds: Rounds[T], subject: str) -> Rounds[T]:
    """Act as `yield from rounds`, but raise `Unfinished` before it can take a lost job for a failure."""

    def check(_task: Task, result: ProgramOutcome) -> None:
        if result.is_lost:
            raise Unfinished(f"{subject} has no result: {result.message}", result)

    return observe(rounds, check)


def run_task(task: Task) -> Rounds[ProgramOutcome]:
    if task.run:
        return (yield from task.run())
    (result,) = yield [task]
    return result


def gather(computations: Sequence[Rounds[T]]) -> Rounds[list[T]]:
    """Run several computations with common rounds, and return their values in order."""
    values: dict[int, T] = {}
    # The results for each unfinished computation, by its number; None before its first round.
    received: dict[int, Sequence[ProgramOutcome] | None] = dict.fromkeys(range(len(computations)))
    while True:
        wanted: dict[int, Sequence[Task]] = {}
        for number, results in received.items():
            computation = computations[number]
            try:
                wanted[number] = next(computation) if results is None else computation.send(results)
            except StopIteration as end:
                values[number] = end.value
        if not wanted:
            return [values[number] for number in range(len(computations))]
        unassigned = iter((yield list(chain.from_iterable(wanted.values()))))
        received = {number: list(islice(unassigned, len(tasks))) for number, tasks in wanted.items()}
