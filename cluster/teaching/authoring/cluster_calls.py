"""Performs the steps of a grading as `Client.grade` does, through the reader's gateway."""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from typing import Any, TypeVar

import msgspec

from cluster.api.requests import encode_request
from cluster.api.schemas import Runtimes
from cluster.api.steps import StepLoop, Work
from cluster.teaching.api.reader_messages import RUNS_MAX, NeedRuns, NeedRuntimes
from cluster.teaching.assignments.time_limit import advise_time_limit
from cluster.teaching.authoring.channel import Channel
from cluster.teaching.class_grading.grader import grade_with
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.responses import Job, JobFailure, ProgramOutcome
from cluster.teaching.scoring.published.grader import DirectQueue, GradingProgram
from cluster.teaching.scoring.tasks.result_cache import InMemory

T = TypeVar("T")


class ClusterCalls:
    """The calls of `Client` that a publication needs."""

    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._queue = DirectQueue(InMemory())

    def grade(self, assignment: Assignment, submissions: Sequence[Submission]) -> list[Grade]:
        runtimes = msgspec.json.decode(self._channel.ask(NeedRuntimes()).documents[0], type=Runtimes)
        return self._perform(grade_with(self._queue, runtimes, assignment, submissions))[0]

    def advise_time_limit(self, solution: Grade) -> list[str]:
        """Return sentences on a time limit that fits the solution."""
        return self._perform(advise_time_limit(solution, self._queue))[1]

    def _perform(self, steps: Generator[Any, Any, T]) -> tuple[list[Grade], T]:
        grades = []
        for step in (loop := StepLoop(steps)):
            if isinstance(step, Grade):
                grades.append(step)
            else:
                with loop.catch_error():
                    loop.result = step.call() if isinstance(step, Work) else list(self._run(step.programs))
        return grades, loop.value

    def _run(self, programs: Sequence[GradingProgram]) -> Iterator[ProgramOutcome | JobFailure | None]:
        for start in range(0, len(programs), RUNS_MAX):
            batch = programs[start : start + RUNS_MAX]
            requests = tuple(encode_request(each.request) for each in batch)
            text = b"".join(requests)
            named = {name: each.uploads for each in batch for name in each.uploads if name.encode() in text}
            need = NeedRuns(requests, tuple(uploads[name] for name, uploads in named.items()))
            for document in self._channel.ask(need).documents:
                job = msgspec.json.decode(document, type=Job)
                yield job.result or job.problem
