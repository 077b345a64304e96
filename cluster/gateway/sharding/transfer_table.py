"""Sends uploads to the workers that lack them: in batches, and each with only one job (W20)."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Collection, Sequence
from typing import NamedTuple

import attrs

from twisted.internet.defer import Deferred, succeed
from twisted.internet.interfaces import IDelayedCall, IReactorTime

from cluster.limits import MIB
from cluster.wire.features import has_large_input
from cluster.wire.jobs import Program

RECHECK_S = 5.0
"""Seconds after which a waiting job is sent again, still without the uploads. Another worker may have them by
then, and the report of their arrival may be lost."""

ARRIVALS_MAX = 4096
"""Arrivals that are remembered, to recognize a request for uploads that has crossed one."""

BATCH_BYTES = 8 * MIB
"""Bytes of uploads in one frame of a program with a large input; a larger upload is sent alone."""

WORKERS_MAX = 3
"""Workers that a large input is sent to in turn, if the earlier ones fail or can't store it."""


class UploadCopy(NamedTuple):
    """An upload on one worker. Each tenant has its own, so no wait shows what another has sent (C5)."""

    tenant: str
    worker: int
    sha256: str


@attrs.define(eq=False)
class Transfer:
    """The uploads that the job `carrier` carries, and the waits of other jobs with their timers."""

    carrier: str
    copies: Sequence[UploadCopy]
    waiters: dict[Deferred[bool], IDelayedCall] = attrs.Factory(dict)


class TransferTable:
    """The transfers of one gateway.

    Attributes:
        version: counts the arrivals. A job notes it when it is sent.
    """

    def __init__(self, clock: IReactorTime) -> None:
        self._clock = clock
        self._transfers: dict[UploadCopy, Transfer] = {}
        self._arrivals: OrderedDict[UploadCopy, int] = OrderedDict()
        self.version = 0

    def __len__(self) -> int:
        """How many copies are on their way."""
        return len(self._transfers)

    def wait(self, job: str, missing: Sequence[UploadCopy], sent_version: int) -> Deferred[bool] | None:
        """Wait until a job should ask again for the copies that it missed; None if it must carry them.

        The result says whether the transfer has ended. Requests with the same job id never wait for each
        other: they must send the same job, to share its run (C4).
        """
        if any(self._arrivals.get(copy, 0) > sent_version for copy in missing):
            return succeed(True)
        transfer = next(filter(None, map(self._transfers.get, missing)), None)
        if transfer is None or transfer.carrier == job:
            return None
        waiters = transfer.waiters
        waiter: Deferred[bool] = Deferred(lambda cancelled: waiters.pop(cancelled).cancel())

        def recheck() -> None:
            del waiters[waiter]
            waiter.callback(False)

        waiters[waiter] = self._clock.callLater(RECHECK_S, recheck)
        return waiter

    def begin(self, job: str, copies: Sequence[UploadCopy]) -> Transfer:
        """Record that a job carries these copies, until `end`."""
        transfer = Transfer(job, copies)
        for copy in copies:
            self._transfers.setdefault(copy, transfer)
        return transfer

    def end(self, transfer: Transfer, receiver: int) -> None:
        """Wake the waiting jobs. `receiver` is the worker that has got the uploads; -1: none has."""
        for copy in transfer.copies:
            if self._transfers.get(copy) is transfer:
                del self._transfers[copy]
            if receiver >= 0:
                self._record_arrival(copy._replace(worker=receiver))
        while transfer.waiters:  # a job that wakes may cancel others
            waiter = next(iter(transfer.waiters))
            transfer.waiters.pop(waiter).cancel()
            waiter.callback(True)

    def _record_arrival(self, copy: UploadCopy) -> None:
        self.version += 1
        self._arrivals[copy] = self.version
        self._arrivals.move_to_end(copy)
        if len(self._arrivals) > ARRIVALS_MAX:
            self._arrivals.popitem(last=False)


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
