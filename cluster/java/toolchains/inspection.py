"""Compares what a worker has prepared with the files that its host has now. All functions block."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

import attrs

from cluster.java.jdk.artifact_cache import Origins, read_origins
from cluster.java.jdk.discover import read_version
from cluster.java.toolchains.toolchain import Toolchain


@attrs.frozen
class Inspection:
    """The state of a generation.

    Attributes:
        change: why it is outdated; empty if it is not.
        is_broken: it has lost a file without which programs can't run.
        awaits_repair: a JDK is damaged, and a new preparation would take its files for sound.
        origins: the host's files now. They differ between two inspections while an update is under way.
    """

    change: str = ""
    is_broken: bool = False
    awaits_repair: bool = False
    origins: Origins = attrs.Factory(dict)


def inspect_toolchains(toolchains: Sequence[Toolchain], configured: Origins) -> Inspection:
    """Inspect prepared toolchains, the worker's own first, and the files that the settings name."""
    before = dict(configured)
    for toolchain in toolchains:
        before.update(toolchain.origins)
    now = read_origins(before)
    if loss := next(_find_losses(toolchains), ""):
        return Inspection(loss, is_broken=True, origins=now)
    change = next(_find_changes(toolchains, before, now), "")
    if not change:
        return Inspection(origins=now)
    awaits_repair = any(each.files.check() for each in toolchains if not each.files.is_removed())
    return Inspection(change, awaits_repair=awaits_repair, origins=now)


def _find_losses(toolchains: Sequence[Toolchain]) -> Iterator[str]:
    for toolchain in toolchains:
        if loss := toolchain.find_loss():
            yield loss
    own = toolchains[0].files
    if own.is_removed():
        yield f"the JDK in {own.home} was removed"


def _find_changes(toolchains: Sequence[Toolchain], before: Origins, now: Origins) -> Iterator[str]:
    for toolchain in toolchains:
        version = read_version(toolchain.installed_home)
        if version and version != toolchain.version:
            yield f"JDK {toolchain.version} was replaced by {version}"
    for path, found in now.items():
        if found is not None and found != before[path]:  # the copy of a removed library still works
            yield f"{path} has changed"
    for toolchain in toolchains:
        if toolchain.sandbox.is_outdated():
            yield f"the prepared files of JDK {toolchain.version} are incomplete or outdated"
