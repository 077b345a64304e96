"""Plays the scenes with all students, and then checks that their work is stored."""

from __future__ import annotations

import asyncio
import contextlib
import re
import statistics
import time
from collections.abc import Callable, Sequence
from random import Random

import attrs
import msgspec

from cluster.teaching.rehearsal.browser import NETWORK_ERRORS, Browser, Site
from cluster.teaching.rehearsal.calls import Calls, RequestFailed
from cluster.teaching.rehearsal.figures import Audit, Report, SceneFigures, find_shortages
from cluster.teaching.rehearsal.material import Material
from cluster.teaching.rehearsal.page import Page
from cluster.teaching.rehearsal.scenes import Plan, Scene, Script
from cluster.teaching.rehearsal.tally import Tally
from cluster.tools.bench import usage
from cluster.tools.load_driver import Log
from cluster.tools.reports import find_percentile

PROGRESS_S = 5.0
AUDITS_MAX = 32
"""Students whose work is read at the same time."""

SAMPLE_S = 0.5


@attrs.frozen
class Target:
    """A gateway, and the process ids of its cluster if that runs on this host."""

    url: str
    gateway_pid: int = 0
    peer_pids: tuple[int, ...] = ()


class Classroom:
    def __init__(self, target: Target, plan: Plan, log: Log) -> None:
        self._target = target
        self._plan = plan
        self._log = log
        self._site = Site(target.url)
        self._script = Script(plan)
        self._tally = Tally()
        self._pages: list[Page] = []

    async def rehearse(self, exercise: str, credentials: Sequence[str], material: Material) -> Report:
        with contextlib.ExitStack() as browsers:
            async with asyncio.TaskGroup() as background:
                for seed, credential in enumerate(credentials):
                    browser = browsers.enter_context(contextlib.closing(Browser(self._site)))
                    calls = Calls(browser, credential, self._tally, Random(seed))  # noqa: S311 (no secret)
                    self._pages.append(Page(calls, exercise, material, background))
                scenes = [await self._play(scene) for scene in self._plan.scenes]
                for page in self._pages:
                    page.close_editor()
            self._log("reading each student's draft and attempts")
            audit = await audit_work(self._pages)
        pid = self._target.gateway_pid
        return Report(self._plan, scenes, audit, round(usage.peak_memory_mib(pid)) if pid else None)

    async def _play(self, scene: Scene) -> SceneFigures:
        tally = self._tally
        tally.reset()
        target = self._target
        read_gateway_cpu = _start_cpu_meter([target.gateway_pid] if target.gateway_pid else [])
        read_peers_cpu = _start_cpu_meter(target.peer_pids)
        began = time.monotonic()
        with contextlib.closing(Browser(self._site)) as browser:
            monitor = Monitor(browser)
            async with asyncio.TaskGroup() as tasks:
                watching = tasks.create_task(monitor.watch())
                playing = {tasks.create_task(self._script.play(scene, page)) for page in self._pages}
                self._log_progress(scene, 0, len(playing))
                while playing:
                    _done, playing = await asyncio.wait(playing, timeout=PROGRESS_S)
                    self._log_progress(scene, time.monotonic() - began, len(playing))
                watching.cancel()
        figures = SceneFigures(
            scene=scene,
            seconds=round(time.monotonic() - began, 1),
            steps=tally.summarize(),
            reasons=tally.count_reasons(),
            queue_s=find_percentile(tally.queue_s or [0.0], 0.95),
            gateway_lag_s=monitor.gateway_lag_s,
            own_lag_s=find_percentile(monitor.own_lags_s or [0.0], 0.75),
            has_lost_leader=monitor.has_lost_leader,
            gateway_cpu_s=read_gateway_cpu(),
            peers_cpu_s=read_peers_cpu(),
        )
        return msgspec.structs.replace(figures, shortages=tuple(find_shortages(figures)))

    def _log_progress(self, scene: Scene, seconds: float, playing: int) -> None:
        students = len(self._pages)
        refusals = sum(step.refusals for step in self._tally.summarize().values())
        self._log(f"{scene}, {seconds:.0f} s: {students - playing} of {students} done, refusals: {refusals}")


async def audit_work(pages: Sequence[Page]) -> Audit:
    """Compare the stored work with what was acknowledged. It stops if the gateway stays unavailable."""
    audit = Audit(unread=len(pages))
    remaining = iter(pages)

    async def read_students() -> None:
        with contextlib.suppress(RequestFailed):
            for page in remaining:
                is_draft_lost = await page.drafts.is_lost()
                lost_attempts = await page.count_lost_attempts()
                audit.lost_drafts += is_draft_lost
                audit.lost_attempts += lost_attempts
                audit.unread -= 1

    await asyncio.gather(*(read_students() for _ in range(AUDITS_MAX)))
    return audit


def _start_cpu_meter(pids: Sequence[int]) -> Callable[[], float | None]:
    before_s = usage.cpu_seconds(pids)
    return lambda: round(usage.cpu_seconds(pids) - before_s, 2) if pids else None


# Watches the gateway's metrics and this process while a scene plays.


class Monitor:
    """The samples of one scene. There are no epochs if a proxy hides `/metrics`.

    Attributes:
        own_lags_s: the delays of this process's timers.
        epochs: those that the gateway has followed; 0 while it had no leader.
    """

    def __init__(self, browser: Browser) -> None:
        self.own_lags_s: list[float] = []
        self.epochs: set[float] = set()
        self._browser = browser
        self._response_times_s: list[float] = []

    @property
    def gateway_lag_s(self) -> float:
        """The mean response time of `/metrics`. A slow sample stands for a longer time, and weighs more."""
        times = self._response_times_s or [0.0]
        return statistics.fmean(times, [seconds + SAMPLE_S for seconds in times])

    @property
    def has_lost_leader(self) -> bool:
        return len(self.epochs) > 1 or 0 in self.epochs

    async def watch(self) -> None:
        """Take samples until the task is cancelled."""
        while True:
            began = time.monotonic()
            with contextlib.suppress(*NETWORK_ERRORS):  # the students' requests report that
                response = await self._browser.fetch("/metrics", {})
                self._response_times_s.append(time.monotonic() - began)
                self.epochs.update(map(float, re.findall(rb"(?m)^javacluster_epoch (\S+)$", response.body)))
            due = time.monotonic() + SAMPLE_S
            await asyncio.sleep(SAMPLE_S)
            self.own_lags_s.append(time.monotonic() - due)
