"""Checks the files of all JDKs that a worker offers."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import Any

from cluster.java.toolchains.registry import Toolchains
from cluster.java.toolchains.toolchain import Toolchain
from cluster.wire.jobs import Program


class JdkIntegrity:
    """The state of the files of a worker's JDKs. `check` runs in a thread, all else in the reactor's.

    Args:
        reactor: the way back from the thread.
        toolchains: returns the worker's JDKs; None while it starts.
    """

    def __init__(self, reactor: Any, toolchains: Callable[[], Toolchains | None]) -> None:
        self._reactor = reactor
        self._toolchains = toolchains
        self._damage: dict[Toolchain, str] = {}

    def check(self) -> str:
        """Return what is damaged, or "". Blocks."""
        toolchains = self._toolchains()
        if toolchains is None:
            return ""
        damage = {
            each: error for each in toolchains.offered if (error := each.find_loss() or each.files.check())
        }
        for toolchain in damage.keys() | self._damage.keys():
            self._reactor.callFromThread(toolchain.classes.clear)  # it may hold errors of a damaged compiler
        for toolchain in damage:
            if toolchain.files.is_removed():
                self._reactor.callFromThread(partial(toolchains.doubt, toolchain, compiles=False))
        self._damage = damage
        return "; ".join(damage.values())

    def find_damage(self, program: Program) -> str:
        """Return what the last check found in the JDKs of a program, its checker and its interactor."""
        toolchains = self._toolchains()
        used = [] if toolchains is None else toolchains.find_used(program)
        return next(filter(None, map(self._damage.get, used)), "")

    def watch(self, program: Program) -> Callable[[], bool]:
        """Return a function that says whether the JDKs of a job that begins now were found changed since."""
        toolchains = self._toolchains()  # the job stays in this generation

        def count_changes() -> int:
            used = [] if toolchains is None else toolchains.find_used(program)
            return sum(toolchain.changes for toolchain in used)

        before = count_changes()
        return lambda: count_changes() != before
