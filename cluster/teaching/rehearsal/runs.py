"""Runs a student's program on a WebSocket, and waits for its turn, as `connection.js` does."""

from __future__ import annotations

import asyncio
import time
from collections import deque
from http import HTTPStatus

import msgspec

from cluster.api.interactive import EndInput, Input
from cluster.api.schemas import Problem, ProgramResult
from cluster.teaching.api.exercises import CONNECT
from cluster.teaching.rehearsal.browser import NETWORK_ERRORS, WebSocket
from cluster.teaching.rehearsal.calls import Calls
from cluster.teaching.rehearsal.material import Material, Mistake
from cluster.teaching.rehearsal.tally import Step
from cluster.wire.jobs import RefusalReason, Verdict

PATIENCE_S = 120.0
BACKOFF_S = 1.0
BACKOFF_MAX_S = 8.0

THINKING_S = (1.0, 4.0)
"""A student's time for an answer to a prompt."""
RUN_MAX_S = 180.0
"""A student stops a program after this time."""

_CAPACITY_VERDICTS = frozenset({RefusalReason.OVERLOADED, RefusalReason.QUEUE_TIMEOUT})
_CAPACITY_STATUSES = frozenset({HTTPStatus.TOO_MANY_REQUESTS, HTTPStatus.SERVICE_UNAVAILABLE})
_REGULAR_ENDS = frozenset({Verdict.OK, Verdict.RUNTIME_ERROR})
"""The input may not be what the program of an operator's assignment expects."""


class _Message(msgspec.Struct):
    type: str
    result: ProgramResult | None = None
    problem: Problem | None = None
    retry_after_s: float = 0.0


class Run:
    """One press of Run. Its time ends with the program's first prompt or window, or else with its result."""

    def __init__(self, calls: Calls, material: Material, mistake: Mistake) -> None:
        self._calls = calls
        self._tally = calls.tally
        request = {"files": material.make_program(mistake), "args": material.args, "return_files": True}
        self._start: dict[str, object] = {"type": "start", "request": request, "token": calls.credential}
        if material.main_class:
            request["main_class"] = material.main_class
        if material.has_windows:
            request["display"] = "windows"
            self._start["live_windows"] = True
        self._inputs = deque(material.inputs)
        self._is_correct = mistake is Mistake.NONE
        self._step = Step.RUN if self._is_correct else Step.FAULTY_RUN
        self._began = time.monotonic()
        self._is_compiled = False

    async def perform(self) -> None:
        """Run the program, and count the outcome."""
        try:
            end = await self._wait_for_turn()
        except NETWORK_ERRORS as error:
            self._calls.count_network_error(self._step, error)
            self._tally.add_failure(self._step)
            return
        result = end.result
        if result:
            self._tally.queue_s.append(result.queue_s)
        if end.problem:
            self._tally.add_failure(self._step)
        elif result and self._is_correct and result.verdict not in _REGULAR_ENDS:
            self._tally.add_failure(self._step, f"a run without a mistake ended as {result.verdict}")
        else:
            self._tally.add_success(self._step, self._began)

    async def _wait_for_turn(self) -> _Message:
        deadline = self._began + PATIENCE_S
        backoff_s = BACKOFF_S
        while True:
            async with asyncio.timeout(RUN_MAX_S), self._calls.browser.open_socket(CONNECT) as socket:
                end = await self._converse(socket)
            if end.problem is None:
                return end
            self._tally.add_refusal(self._step, f"{end.problem.status}: {end.problem.detail}")
            left_s = deadline - time.monotonic()
            may_retry = not self._is_compiled and _lacks_capacity(end.problem, end.retry_after_s)
            if not may_retry or max(end.retry_after_s, BACKOFF_S) > left_s:
                return end
            delay_s = self._calls.add_jitter(max(end.retry_after_s, backoff_s))
            await asyncio.sleep(min(delay_s, left_s))
            backoff_s = min(2 * backoff_s, BACKOFF_MAX_S)

    async def _converse(self, socket: WebSocket) -> _Message:
        """Answer the program's prompts, and return its last message. A student closes a window at once."""
        socket.send(self._start)
        while True:
            message = msgspec.json.decode(await socket.receive(), type=_Message)
            match message.type:
                case "result" | "error" | "frame":
                    return message
                case "compiled":
                    self._is_compiled = True
                case "waiting":
                    await self._answer(socket)

    async def _answer(self, socket: WebSocket) -> None:
        if self._is_correct:
            self._tally.add_success(self._step, self._began)
            self._step = Step.REPLY
        await asyncio.sleep(self._calls.random.uniform(*THINKING_S))
        self._began = time.monotonic()
        socket.send(Input(base64=self._inputs.popleft().encode()) if self._inputs else EndInput())


def _lacks_capacity(problem: Problem, retry_after_s: float) -> bool:
    if problem.verdict:
        return problem.verdict in _CAPACITY_VERDICTS
    return problem.status in _CAPACITY_STATUSES and retry_after_s > 0
