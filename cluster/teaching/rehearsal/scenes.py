"""The students' actions in each scene. The rates and the shares of mistakes are assumptions."""

from __future__ import annotations

import asyncio
import enum
import itertools
import time
from collections.abc import Awaitable, Callable, Iterator
from random import Random
from typing import NamedTuple

import attrs

from cluster.teaching.rehearsal.material import Mistake
from cluster.teaching.rehearsal.page import REFRESH_S, Page

RUSH_S = 5.0
"""All students open their links within this time, and later all press Run within it."""
DEADLINE_S = 10.0
"""All students submit within this time."""
RUN_PERIOD_S = 60.0
SUBMISSION_PERIOD_S = 300.0

_GOLDEN_RATIO = (5**0.5 - 1) / 2

KEYS_PER_MINUTE = 50
"""The average, with the time for thinking after each passage."""
GAP_MEDIAN_S = 0.25
GAP_SIGMA = 0.8
"""Gaps between keys are log-normal."""
LINE_PAUSE_S = (2.0, 10.0)

PASSAGE = """int[] samples = {12, 7, 30};
String caption = "Results of the week";
StringBuilder memo = new StringBuilder(caption.trim());
int peak = 0;
for (int sample : samples) {
peak = Math.max(peak, sample);
memo.append(sample);
System.out.println("so far: " + peak);
}
"""

_CLOSERS = {"(": ")", "[": "]", "{": "}", '"': '"'}


class Scene(enum.StrEnum):
    OPEN = "open"
    RUN = "run"
    WORK = "work"
    SUBMIT = "submit"


@attrs.frozen
class Plan:
    """A rehearsal.

    Attributes:
        work_s: the duration of the scene `work`.
        loops, compile_errors: their shares of all runs, and of all submissions.
        cpu_s: the limit of the default assignment; None for the cluster's.
    """

    students: int
    work_s: float = 60.0
    loops: float = 0.02
    compile_errors: float = 0.2
    scenes: tuple[Scene, ...] = tuple(Scene)
    cpu_s: int | None = None


def deal_mistakes(plan: Plan) -> Iterator[Mistake]:
    """Yield the mistakes of successive programs, spread evenly so that rehearsals are comparable."""
    for count in itertools.count(-3):  # a class of four has a loop already
        # One loop costs as much as a hundred right programs, so their number must be exact.
        if plan.loops and count % round(1 / plan.loops) == 0:
            yield Mistake.LOOP
        elif count * _GOLDEN_RATIO % 1 * (1 - plan.loops) < plan.compile_errors:
            yield Mistake.COMPILE_ERROR
        else:
            yield Mistake.NONE


class Script:
    """The actions of all students."""

    def __init__(self, plan: Plan) -> None:
        self._work_s = plan.work_s
        self._run_mistakes = deal_mistakes(plan)
        self._submission_mistakes = deal_mistakes(plan)

    async def play(self, scene: Scene, page: Page) -> None:
        """Play one student's part."""
        if scene is Scene.WORK:
            await self._work(page)
            return
        await asyncio.sleep(page.calls.random.uniform(0, DEADLINE_S if scene is Scene.SUBMIT else RUSH_S))
        if scene is Scene.OPEN:
            await page.open()
        elif scene is Scene.RUN:
            await self._run(page)
        else:
            await self._submit(page)

    async def _run(self, page: Page) -> None:
        await page.run(next(self._run_mistakes))

    async def _submit(self, page: Page) -> None:
        await page.submit(next(self._submission_mistakes))

    async def _work(self, page: Page) -> None:
        began = time.monotonic()
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(self._repeat(self._run, page, RUN_PERIOD_S))
            tasks.create_task(self._repeat(self._submit, page, SUBMISSION_PERIOD_S))
            tasks.create_task(self._repeat(Page.refresh, page, REFRESH_S))
            for keystroke in plan_keystrokes(page.calls.random, self._work_s):
                await asyncio.sleep(began + keystroke.at_s - time.monotonic())
                tasks.create_task(page.type(keystroke.typed, keystroke.closing))

    async def _repeat(self, action: Callable[[Page], Awaitable[None]], page: Page, period_s: float) -> None:
        end = time.monotonic() + self._work_s
        due = time.monotonic() + page.calls.random.uniform(0, period_s)
        while due < end:
            await asyncio.sleep(due - time.monotonic())
            await action(page)
            due = max(due + period_s, time.monotonic())


# A model of typing. It is an assumption, not a measurement of people.


class Keystroke(NamedTuple):
    """The passage up to a key, and the brackets and quotes that the editor has closed after the cursor."""

    at_s: float
    typed: str
    closing: str


def plan_keystrokes(random: Random, seconds: float) -> Iterator[Keystroke]:
    """Yield the keys of so many seconds. They begin anywhere in the cycle of typing and thinking."""
    period_s = 60 * len(PASSAGE) / KEYS_PER_MINUTE
    for start_s in itertools.count(-random.uniform(0, period_s), period_s):
        for keystroke in _type_passage(random, start_s):
            if keystroke.at_s >= seconds:
                return
            if keystroke.at_s >= 0:
                yield keystroke


def _type_passage(random: Random, at_s: float) -> Iterator[Keystroke]:
    closing = ""
    for count, key in enumerate(PASSAGE, 1):
        closing = closing[1:] if closing.startswith(key) else _CLOSERS.get(key, "") + closing
        yield Keystroke(at_s, PASSAGE[:count], closing)
        at_s += GAP_MEDIAN_S * random.lognormvariate(0, GAP_SIGMA)
        if key == "\n":
            at_s += random.uniform(*LINE_PAUSE_S)
