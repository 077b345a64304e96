"""The output of a run as the drop-in APIs return it. They have no field for the value of `run()`."""

from __future__ import annotations

import msgspec

from cluster.wire.interleaving import merge_output
from cluster.wire.jobs import Run


def printed_output(run: Run) -> bytes:
    """Return stdout, followed by the value of `run()`."""
    return run.stdout + (run.value or b"")


def merged_output(run: Run) -> bytes:
    """Return `printed_output` and stderr in the order in which they were written."""
    return merge_output(msgspec.structs.replace(run, stdout=printed_output(run)))
