"""Plans how the uploads that a worker lacks are sent to it."""

from __future__ import annotations

from collections.abc import Collection

from cluster.limits import MIB
from cluster.wire.features import has_large_input
from cluster.wire.jobs import Program

BATCH_BYTES = 8 * MIB
"""Bytes of uploads in one frame of a program with a large input; a larger upload is sent alone."""

WORKERS_MAX = 3
"""Workers that a large input is sent to in turn, if the earlier ones fail or can't store it."""


def resends_max(program: Program) -> int:
    """Return how often a program may be sent again with uploads."""
    if not has_large_input(program):
        return 2  # with those that its first worker lacks, then with all
    batches = 2 * sum(upload.size for upload in program.uploads) // BATCH_BYTES + 1  # two are more than full
    return WORKERS_MAX * (batches + 1)


def next_batch(program: Program, missing: Collection[str]) -> tuple[str, ...]:
    """Return the first of the missing uploads that fit one frame together."""
    sizes = {upload.sha256: upload.size for upload in program.uploads if upload.sha256 in missing}
    batch: list[str] = []
    free = BATCH_BYTES
    for sha256, size in sizes.items():
        free -= size
        if batch and free < 0:
            break
        batch.append(sha256)
    return tuple(batch)
