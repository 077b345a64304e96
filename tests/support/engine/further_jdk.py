"""A second JDK for tests with real nodes."""

from __future__ import annotations

import os
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.java.jdk.find import Jdk, find
from cluster.wire.runtimes import feature_release

PATIENCE_S = 600.0
"""Seconds for the first preparation of a JDK on a busy machine."""


def list_jdk_homes() -> list[Path]:
    """Return the directories that may have a JDK: those of `JDK_HOMES`, and the distribution's."""
    named = [Path(home) for home in os.environ.get("JDK_HOMES", "").split(os.pathsep) if home]
    return [*named, *sorted(Path("/usr/lib/jvm").glob("*"))]


def further_jdk() -> Jdk | None:
    """Return a JDK of another feature release than the default one."""
    usual = feature_release(find("").version)
    for home in list_jdk_homes():
        try:
            jdk = find(str(home))
        except EnvironmentFault:
            continue
        if feature_release(jdk.version) != usual:
            return jdk
    return None
