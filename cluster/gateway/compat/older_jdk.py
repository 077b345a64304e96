"""Keeps a drop-in interface from failing a right program because our JDK is older than the original's.

For example, SandboxFusion has Java 21. Its clients can't select a JDK, and `List.getLast` fails on Java 17.
Judge0 (13 and 17) and Piston (15) have no newer JDK than our oldest, and Jobe uses its host's.
"""

from __future__ import annotations

from collections.abc import Iterable

from cluster.java_releases import describe_need, find_newer_feature
from cluster.wire.hints import quote_code
from cluster.wire.jobs import Compilation, JobResult, Verdict
from cluster.wire.runtimes import feature_release

SANDBOX_FUSION_JAVA = 21


def choose_release(original: int, default_version: str, releases: Iterable[int]) -> int:
    """Return the oldest release that is at least as new as the original's; 0 for the cluster's default."""
    if feature_release(default_version) >= original:
        return 0
    return min((release for release in releases if release >= original), default=0)


def mention_older_jdk(result: JobResult) -> str:
    """Return a remark for a compile error on a JDK that is older than SandboxFusion's."""
    used = feature_release((result.compilation or Compilation()).java)
    if result.verdict is not Verdict.COMPILE_ERROR or not 0 < used < SANDBOX_FUSION_JAVA:
        return ""
    return f"a possible cause: this cluster has Java {used}, and SandboxFusion has Java {SANDBOX_FUSION_JAVA}"


def name_newer_feature(compilation: Compilation) -> str:
    """Return a line to follow javac's text if its errors show a feature of a newer Java."""
    used = feature_release(compilation.java)
    feature = find_newer_feature(compilation.text, used) if used else None
    return f"{quote_code(describe_need(feature, used))}\n" if feature else ""
