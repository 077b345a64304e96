"""Performs the steps of a grading as `Client.grade` does, through the reader's gateway."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator, Sequence
from http import HTTPStatus
from typing import Any

import msgspec

from cluster.api.reader_messages import NeedRun, NeedRuntimes
from cluster.api.steps import Pause, Send, StepLoop, Work
from cluster.errors import ConfigError, Rejected
from cluster.teaching.assignments.time_limit import advise_time_limit
from cluster.teaching.authoring.channel import Channel
from cluster.teaching.class_grading.grader import grading_steps
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.submission import Submission
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.responses import Accepted, Job, JobFailure, ProgramOutcome
from cluster.teaching.scoring.tasks.job_queue import Step

_HASH = re.compile(rb'"([0-9a-f]{64})"')


class ClusterCalls:
    """Holds the uploads and jobs of a grading. Its programs run one at a time, when they are submitted."""

    def __init__(self, channel: Channel) -> None:
        self._channel = channel
        self._uploads: dict[str, bytes] = {}
        self._jobs: dict[str, Job] = {}
        self._submitted = 0

    def grade(self, assignment: Assignment, submissions: Sequence[Submission]) -> Iterator[Grade]:
        """Yield the grade of each submission."""
        for step in (loop := StepLoop(grading_steps(assignment, submissions, None))):
            if isinstance(step, Grade):
                yield step
            else:
                with loop.catch_error():
                    loop.result = self._perform(step)

    def advise_time_limit(self, solution: Grade) -> list[str]:
        """Return sentences on a time limit that fits the solution."""
        for step in (loop := StepLoop(advise_time_limit(solution))):
            with loop.catch_error():
                loop.result = self._perform(step)
        return loop.value

    def _perform(self, step: Step) -> object:
        if isinstance(step, Pause):
            time.sleep(step.seconds)
            return None
        if isinstance(step, Work):
            return step.call()
        if isinstance(step, Send):
            return self._respond(step)
        raise ConfigError("an exercise needs an interactor in Java")

    def _respond(self, step: Send[Any]) -> object:
        match step.method, step.path.partition("?")[0].split("/")[2:]:
            case "GET", ["runtimes"]:
                document = self._channel.ask(NeedRuntimes()).document
                return msgspec.json.decode(document, type=step.response_type)
            case "POST", ["jobs"]:
                programs = msgspec.json.decode(step.body, type=list[dict[str, msgspec.Raw]])
                return tuple(map(self._submit, programs))
            case "GET", ["jobs", job]:
                return self._jobs.pop(job)
            case "HEAD", ["files", digest] if digest not in self._uploads:
                raise Rejected(HTTPStatus.NOT_FOUND, "there is no such file")
            case "PUT", ["files", digest]:
                self._uploads[digest] = step.body
            case "HEAD" | "DELETE", ["files", _digest]:
                pass
            case _:  # verification sends no other request, and a reader must reach no other route
                raise NotImplementedError(f"a reader may not send {step.method} {step.path}")
        return None

    def _submit(self, program: dict[str, msgspec.Raw]) -> Accepted:
        del program["idempotency_key"]
        request = msgspec.json.encode(program)
        named = {each.decode() for each in _HASH.findall(request)} & self._uploads.keys()
        supply = self._channel.ask(NeedRun(request, tuple(self._uploads[each] for each in named)))
        self._submitted += 1
        job = str(self._submitted)
        if supply.status == "finished":
            self._jobs[job] = Job(
                job, supply.status, msgspec.json.decode(supply.document, type=ProgramOutcome)
            )
            return Accepted(job)
        problem = msgspec.json.decode(supply.document, type=JobFailure)
        if supply.status == "refused":
            return Accepted(problem=problem)
        self._jobs[job] = Job(job, supply.status, problem=problem)
        return Accepted(job)
