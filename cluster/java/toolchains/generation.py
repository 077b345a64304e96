"""Everything that a worker prepares from its host's files: libraries, toolchains and waiting JVMs."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any, TypeVar

import attrs
import msgspec

from twisted.internet.defer import Deferred
from twisted.logger import Logger

from cluster.config import JavaSettings, SandboxSettings
from cluster.errors import HostExhausted
from cluster.java.compile.compiler import Compiler
from cluster.java.compile.pool_width import GrowthBudget
from cluster.java.host import libraries
from cluster.java.host.startup_steps import Receive, do_in_thread, in_thread
from cluster.java.jdk import find as jdk
from cluster.java.jdk.artifact_cache import Origins, read_origins
from cluster.java.jdk.cache_directories import CacheDirectories
from cluster.java.sandbox.cgroups import Subtree
from cluster.java.sandbox.sandbox import SandboxReport
from cluster.java.style.pool import StylePool
from cluster.java.toolchains.inspection import Inspection, inspect_toolchains
from cluster.java.toolchains.missing_features import MissingFeatures
from cluster.java.toolchains.registry import Toolchains
from cluster.java.toolchains.self_test import RetryRule
from cluster.java.toolchains.toolchain import Toolchain, ToolchainContext
from cluster.java.vm.pool import RunnerPool
from cluster.limits import Limits
from cluster.wire.runtimes import Offer, feature_release

T = TypeVar("T")


@attrs.frozen
class GenerationContext:
    """The parts that all generations of a worker share; see `JavaRunner`.

    Attributes:
        subtree: the cgroup for JVMs. Without one, `no_cgroups` says why.
        growth: bounds the pools of compilers and analyzers.
    """

    reactor: Any
    java: JavaSettings
    sandbox: SandboxSettings
    directory: Path
    slots: int
    caps: Limits
    default_limits: Limits
    subtree: Subtree | None = None
    no_cgroups: str = ""
    growth: GrowthBudget = attrs.Factory(GrowthBudget)


class Generation:
    """One preparation of a worker. A job runs in one generation from its beginning to its end.

    Attributes:
        troubles: why its pool or its compiler can't work now, by part.
        on_state: called when `troubles` or `is_ready` may have changed.
        on_offer: called when `offer` has changed.
        on_step: called with each step of the preparation.
        missing_features: what its JDKs lack.
        jobs: the number of jobs that use it.
    """

    _log = Logger()

    def __init__(self, context: GenerationContext) -> None:
        self._context = context
        directory = Path(context.java.cache_directory or context.directory)
        self._cache = CacheDirectories(directory, use_user_cache=context.java.user_cache)
        self._libraries = libraries.Libraries()
        self._origins: Origins = {}
        self._further_homes: tuple[str, ...] = ()
        self._is_stopping = False
        self.own: Toolchain | None = None
        self.toolchains: Toolchains | None = None
        self.pool: RunnerPool | None = None
        self.style_pool = StylePool(context.reactor, context.slots)
        self.troubles: dict[str, str] = {}
        self.on_state: Callable[[], None] = lambda: None
        self.on_offer: Callable[[], None] = lambda: None
        self.on_step: Receive = lambda _name, _how_far: None
        self.missing_features = MissingFeatures(self._report_offer)
        self.jobs = 0

    @property
    def offer(self) -> Offer:
        """The JDKs and libraries that programs may ask for."""
        versions = self.toolchains.versions if self.toolchains else ()
        missing = self.missing_features.select(versions)
        return Offer(versions, self._libraries.offered, missing_features=missing)

    @property
    def is_ready(self) -> bool:
        """Whether it has a compiler, and can start JVMs."""
        return require_prepared(self.own).snapshot().ready and not require_prepared(self.pool).trouble

    def list_toolchains(self) -> tuple[Toolchain, ...]:
        """Return those that exist so far, the worker's own first."""
        if self.toolchains is not None:
            return self.toolchains.all
        return () if self.own is None else (self.own,)

    async def prepare(self, retry_rule: RetryRule, predecessor: Generation | None = None) -> SandboxReport:
        """Prepare the libraries and the worker's own JDK. Fails with one of `START_FAULTS`."""
        shared = self._context
        self._origins = await in_thread(shared.reactor, self._read_configured_files)
        kit, self._further_homes = await self._do_step("finding the JDK", self._find_jdks, predecessor)
        configured = shared.java.libraries
        directory = await in_thread(shared.reactor, self._cache.open_for_libraries, configured)
        self._libraries = await self._do_step(
            "checking the libraries", libraries.prepare, configured, directory
        )
        for missing in self._libraries.missing:
            self._log.warn("{missing}", missing=missing)
        context = self._build_toolchain_context()
        own = self.own = Toolchain(context, kit, self._report_step)
        await own.open()
        self._raise_if_stopping()
        report = own.sandbox.report(kit.version, shared.no_cgroups)
        pool = self.pool = RunnerPool(shared.reactor, shared.slots, own.default_key, shared.caps.cpu_s)
        pool.sandboxes[own.release] = own.sandbox
        await own.test(pool, retry_rule, set_up=self._watch_compiler)
        self._raise_if_stopping()
        self.toolchains = Toolchains(context, own, pool, self._report_offer)
        pool.on_trouble = partial(self._note, "pool")
        return report

    def _do_step(self, name: str, work: Callable[..., T], *args: object) -> Deferred[T]:
        reactor = self._context.reactor
        return do_in_thread(reactor, self._report_step, lambda: self._is_stopping, name, work, *args)

    def _read_configured_files(self) -> Origins:
        """Read by the paths of the settings, so that a link with a new target shows too."""
        java = self._context.java
        homes = filter(None, (java.home, *java.homes, *java.lazy_homes))
        releases = [Path(home, "release") for home in homes]
        return read_origins([*releases, *libraries.list_wanted_jars(java.libraries)])

    def _find_jdks(self, predecessor: Generation | None) -> tuple[jdk.Jdk, tuple[str, ...]]:
        kit, further_homes = jdk.in_order(self._context.java)
        if predecessor is None:
            return kit, further_homes
        before = require_prepared(predecessor.own)
        if feature_release(kit.version) == before.release:
            return kit, further_homes
        # The host has another default now. That would change verdicts, so it waits for the node's restart.
        return jdk.find(str(before.installed_home)), predecessor._further_homes

    def _build_toolchain_context(self) -> ToolchainContext:
        shared = self._context
        return ToolchainContext(
            shared.reactor,
            msgspec.structs.replace(shared.java, homes=self._further_homes),
            shared.sandbox,
            shared.directory,
            self._cache,
            self._libraries,
            shared.subtree,
            shared.default_limits,
            lambda: self._is_stopping,
            shared.growth,
            self.missing_features,
        )

    def _raise_if_stopping(self) -> None:
        if self._is_stopping:  # a thread may outlast the stop
            raise HostExhausted("the node stops")

    def _watch_compiler(self, compiler: Compiler) -> None:
        compiler.on_trouble = partial(self._note, "compiler")
        compiler.on_warming = lambda number, of: self.on_step("warming the compiler", f"{number} of {of}")
        compiler.on_ready = lambda _ready: self.on_state()

    def _note(self, part: str, trouble: str) -> None:
        self.troubles[part] = trouble
        self.on_state()

    def _report_step(self, name: str, how_far: str) -> None:
        self.on_step(name, how_far)

    def _report_offer(self) -> None:
        self.on_offer()

    async def catch_up(self, predecessor: Generation) -> None:
        """Prepare what a start leaves for later, so that no job waits after the switch. Never fails."""
        toolchains = require_prepared(self.toolchains)
        archives = require_prepared(self.own).junit_archives
        if archives is not None and archives.is_pending:
            await archives.wait()
        await toolchains.prepare()
        for used in predecessor.list_toolchains():
            if toolchains.is_lazy(used.release):
                await toolchains.prepare_lazy(used.release)

    def inspect(self) -> Deferred[Inspection]:
        """Compare it with the host's files, in a thread."""
        toolchains = [each for each in self.list_toolchains() if each.is_prepared]
        return in_thread(self._context.reactor, inspect_toolchains, toolchains, self._origins)

    async def stop(self) -> None:
        """End its processes, and release its files; returns when no process is left."""
        self._is_stopping = True
        toolchains = self.list_toolchains()
        if self.toolchains is not None:
            await self.toolchains.stop()
        elif self.own is not None:
            await self.own.stop()
        if self.pool is not None:
            await self.pool.stop()
        if self.own is not None:
            await self.own.settled()
        for toolchain in toolchains:
            toolchain.release_files()
        self._libraries.release()
        self._cache.release()
        self.own = self.toolchains = self.pool = None


def require_prepared(part: T | None) -> T:
    """Return a part that exists only after the preparation."""
    if part is None:
        raise RuntimeError("start() comes first")
    return part
