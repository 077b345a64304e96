"""Chooses the JDKs of an embedded cluster: the default of a new one, and those offered on demand."""

from __future__ import annotations

from pathlib import Path

import msgspec

from cluster.config import JavaSettings, config_of
from cluster.java.jdk.discover import list_standard_homes, newest_by_release
from cluster.java.jdk.find import find_own, in_order
from cluster.limits import JDKS_MAX
from cluster.local.cluster import GATEWAY, Layout
from cluster.wire.runtimes import feature_release


def add_found_jdks(layout: Layout, known: tuple[str, ...], *, pin_default: bool) -> Layout:
    """Return the layout with the JDKs of this host.

    Args:
        layout: the layout without them.
        known: JDKs that an earlier `up` found. They stay, so `JAVA_HOME` need not be set at each start.
        pin_default: store the default JDK's release, so that a package update does not change it.

    Raises:
        ConfigError: a setting is wrong.
        EnvironmentFault: there is no JDK.
    """
    found = newest_by_release([*map(Path, known), *list_standard_homes()])
    own = find_own(_java_settings(_with_homes(layout, found)))
    found[feature_release(own.version)] = own.home
    if pin_default:
        settings = {"java.default": feature_release(own.version), **layout.settings}
        layout = msgspec.structs.replace(layout, settings=settings)
    return _with_homes(layout, found)


def _java_settings(layout: Layout) -> JavaSettings:
    return config_of(layout.document(GATEWAY)).java


def _with_homes(layout: Layout, found: dict[int, Path]) -> Layout:
    default = layout.settings.get("java.default")
    kept = sorted(found, key=lambda release: (release != default, -release))[:JDKS_MAX]
    return msgspec.structs.replace(layout, jdks=tuple(str(found[release]) for release in sorted(kept)))


def list_releases(layout: Layout) -> list[int]:
    """Return the feature releases of the cluster's JDKs."""
    java = _java_settings(layout)
    first, further = in_order(java)
    others = newest_by_release(map(Path, (*further, *java.lazy_homes)))
    return sorted({feature_release(first.version), *others})


def describe_missing_default(layout: Layout) -> str:
    """Return a warning if this host lacks the JDK for programs that ask for no version; else nothing."""
    java = _java_settings(layout)
    release = feature_release(in_order(java)[0].version)
    if java.default in {0, release}:
        return ""
    releases = list_releases(layout)
    return (
        f"java.default is {java.default}, but this host has only Java {', '.join(map(str, releases))}: "
        f"install it with `javacluster install-jdk {java.default}`, name its directory with "
        f"`JAVA_HOME=DIRECTORY javacluster up`, or run `javacluster up --set java.default={release}`"
    )
