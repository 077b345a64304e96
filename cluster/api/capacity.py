"""Compares the needs of a client with the limits that a cluster publishes in `/v1/runtimes`."""

from __future__ import annotations

from collections.abc import Mapping

from cluster.api.schemas import Runtimes
from cluster.limits import LIMIT_RANGES, written

STACKS = ("stack_bytes", "thread_stack_bytes")
"""Limits whose maximum is `limits_max.memory_bytes`."""

_CONFIGURABLE_MAX = {name: most for name, _least, most in LIMIT_RANGES}


def find_shortfalls(
    runtimes: Runtimes, limits: Mapping[str, float], *, input_bytes: int = 0, upload_bytes: int = 0
) -> list[str]:
    """Return one line, with the remedy, for each need that the cluster does not meet.

    Args:
        runtimes: the response of the cluster.
        limits: fields of a request's `limits`.
        input_bytes: size of the largest input.
        upload_bytes: size of all uploads that are needed at the same time.
    """
    maximum = runtimes.limits_max
    request = runtimes.request
    needs: list[tuple[str, float, float, str]] = []
    for name, value in limits.items():
        setting = "memory_bytes" if name in STACKS else name
        remedy = f"raise `limits_max.{setting}`"
        if value > _CONFIGURABLE_MAX[setting]:
            remedy = f"`limits_max.{setting}` can be at most {written(_CONFIGURABLE_MAX[setting])}"
        needs.append((name, value, getattr(maximum, setting), remedy))
    remedy = "no setting raises this limit"
    needs.append(("input_bytes", input_bytes, request.input_bytes or request.stdin_bytes, remedy))
    if request.uploads_bytes is not None:
        remedy = "raise `gateway.uploads_bytes`, of which one client may use half"
        needs.append(("uploads_bytes", upload_bytes, request.uploads_bytes, remedy))
    return [
        f"{name}: {written(value)} is needed, but the cluster allows {written(allowed)}: {remedy}"
        for name, value, allowed, remedy in needs
        if value > allowed
    ]
