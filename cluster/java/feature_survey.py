"""Finds the features that a worker's JDKs lack, before a program needs them.

The files of each JDK are inspected. The self-tests of windows and traces take seconds of CPU time, so they
run in advance only for a release that we do not test. Other releases have them with their first such job.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from twisted.internet.defer import Deferred, DeferredLock
from twisted.logger import Logger

from cluster.java.execution.job_run import JobRun, JobStarved, WorkerUnavailable
from cluster.java.host.errors import START_FAULTS
from cluster.java.host.startup_steps import in_thread
from cluster.java.toolchains.generation import Generation, require_prepared
from cluster.java.toolchains.generations import Generations
from cluster.java.toolchains.missing_features import inspect_home
from cluster.java.trace.trace_runs import check_jdk
from cluster.java.windows.toolkit import check_toolkit
from cluster.java_releases import TESTED_RELEASES
from cluster.wire.jobs import Job, Options, Program

SELF_TESTS_S = 300.0
"""Seconds for both self-tests of a JDK."""
_JOB_ID = "0" * 32


class FeatureSurvey:
    """Surveys each offered JDK once in each generation, one at a time.

    `create_run` returns the run of a job, given its seconds.
    """

    _log = Logger()

    def __init__(
        self, reactor: Any, generations: Generations, create_run: Callable[[Generation, Job, float], JobRun]
    ) -> None:
        self._reactor = reactor
        self._generations = generations
        self._create_run = create_run
        self._lock = DeferredLock()
        self._generation: Generation | None = None
        self._inspected: set[str] = set()
        self._tested: set[int] = set()
        self._work: JobRun | None = None
        self._is_stopped = False

    def update(self) -> None:
        """Survey the JDKs that are new, in the background."""
        self._lock.run(lambda: Deferred.fromCoroutine(self._survey()))

    def stop(self) -> None:
        """Cancel a self-test, and begin no other."""
        self._is_stopped = True
        if self._work is not None:
            self._work.cancel()

    async def _survey(self) -> None:
        if self._is_stopped or self._generations.current.toolchains is None:
            return
        generation = self._generations.acquire()
        if generation is not self._generation:
            self._generation = generation
            self._inspected.clear()
            self._tested.clear()
        try:
            await self._inspect_homes(generation)
            await self._run_self_tests(generation)
        except (WorkerUnavailable, JobStarved, *START_FAULTS):  # the first job that needs a feature tests it
            self._log.info("the features of a JDK can't be tested now")
        finally:
            self._work = None
            self._generations.release(generation)

    async def _inspect_homes(self, generation: Generation) -> None:
        for version, home in require_prepared(generation.toolchains).list_homes().items():
            if version not in self._inspected and not self._is_stopped:
                self._inspected.add(version)
                causes = await in_thread(self._reactor, inspect_home, home)
                for feature, cause in causes.items():
                    generation.missing_features.record(version, feature, cause)

    async def _run_self_tests(self, generation: Generation) -> None:
        offered = generation.toolchains.offered if generation.toolchains else ()
        for release in {each.release for each in offered}.difference(TESTED_RELEASES, self._tested):
            if self._is_stopped:
                return
            self._tested.add(release)
            job = Job(_JOB_ID, 0, Program((), options=Options(java=release)))
            work = self._work = self._create_run(generation, job, SELF_TESTS_S)
            await check_toolkit(work)
            if not work.cancelled:
                await check_jdk(work)
