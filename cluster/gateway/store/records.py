"""The job store's records, and their encoding.

Programs and outcomes are MessagePack, as between nodes (`cluster.wire.jobs`). Every later release reads them,
because fields are named, are only added, and have defaults. A checksum before the bytes detects corruption.
"""

from __future__ import annotations

import zlib
from collections.abc import Callable
from enum import Enum, StrEnum
from typing import TypeVar

import attrs
import msgspec

from cluster.api.job_log import NO_CORRELATION, Correlation
from cluster.core.shared.sizes import program_bytes, result_bytes
from cluster.errors import StorageError
from cluster.migrations.stored_jobs import upgrade_job
from cluster.wire.features import list_needs
from cluster.wire.jobs import JobResult, Program

CHECK_BYTES = 4

LARGE = 64 * 1024
"""Bytes above which a job is read one at a time, so that many requests don't fill the memory."""

T = TypeVar("T")


class JobSpec(msgspec.Struct, frozen=True):
    """A program and its run options (`core.events.RequestArrived`).

    Attributes:
        slots: the cluster's slots when the job was accepted. They decide how it is sharded, so that a
            restarted gateway derives the same shard ids.
        correlation: for the job's line in the log.
    """

    program: Program
    use_cache: bool = True
    keep: bool = True
    progress: bool = False
    slots: int = 0
    correlation: Correlation = NO_CORRELATION


class StoredResult(msgspec.Struct, frozen=True):
    """How a job ended.

    Attributes:
        cached: the outcome came from the cache, and was `age_s` seconds old.
        last_event: id of the last event sent to its readers (`gateway.jobs.sse`).
    """

    outcome: JobResult
    cached: bool = False
    age_s: float = 0.0
    last_event: int = 0


@attrs.frozen
class NewJob:
    """A job to add.

    Attributes:
        digest: hash of the program; distinguishes a retry from a different request.
        key: the tenant and its client's `Idempotency-Key`, or empty.
        share: the tenant's weight in the fair queue.
        created: Unix time.
        note: data that another interface keeps with the job.
        label: the client's own name for this job and others, or empty.
        callback: the URL to notify when the job ends, or empty; callback_method: the HTTP method.
    """

    id: str
    tenant: str
    share: int
    key: str
    digest: str
    created: float
    spec: JobSpec
    note: bytes = b""
    label: str = ""
    callback: str = ""
    callback_method: str = "PUT"

    @property
    def size(self) -> int:
        """The job's bytes while it is pending."""
        return program_bytes(self.spec.program) + len(self.note) + len(self.callback) + len(self.label)

    @property
    def needs(self) -> str:
        """The worker features that the job needs; jobs with the same needs are of one kind."""
        return " ".join(list_needs(self.spec.program))


@attrs.frozen
class Addition:
    """A request to add a job, unless more than `ahead_max` would run before it.

    Attributes:
        at_once: add it as already claimed. It may then be refused, until it is added again without this.
    """

    job: NewJob
    now: float
    ahead_max: float
    at_once: bool = False


@attrs.frozen
class Ending:
    """A request to store a job's result."""

    job: str
    result: StoredResult
    now: float


@attrs.frozen
class Lookup:
    """A request to read a job."""

    job: str
    now: float


class CallbackState(StrEnum):
    """The delivery state of a callback."""

    PENDING = "pending"
    """The callback is sent once the job has ended."""
    DELIVERED = "told"
    FAILED = "failed"
    """All attempts failed."""


@attrs.frozen
class JobRecord:
    """A stored job; for the other attributes see `NewJob`.

    Attributes:
        size: its current bytes.
        accepted: the job is queued and can't be refused; otherwise its client waits for the response.
        deleted: only a tombstone with its idempotency key is left.
        ended: Unix time, or None while it is pending.
        whole: `note` and `result` are loaded; large ones are loaded only on request.
        new: this call added it.
        callback_state: None if it has no callback.
        lease: how often it was claimed; 0 if the store is not shared.
    """

    id: str
    tenant: str
    digest: str
    created: float
    size: int
    note: bytes = b""
    accepted: bool = True
    deleted: bool = False
    ended: float | None = None
    result: StoredResult | None = None
    whole: bool = True
    new: bool = False
    label: str = ""
    callback_state: CallbackState | None = None
    lease: int = 0


@attrs.frozen
class Rejection:
    """A job that was not added.

    Attributes:
        stored: the number of stored jobs.
        ahead: how many jobs would run before it; 0 if the reason is the store's capacity.
    """

    stored: int
    ahead: float = 0


@attrs.frozen
class Totals:
    """Numbers of all jobs, and their bytes together."""

    pending: int
    ended: int
    size: int


@attrs.frozen
class ClaimedJob:
    """A job to run now; `spec` is None if its bytes are corrupt."""

    record: JobRecord
    needs: str
    spec: JobSpec | None
    share: int


class Ownership(Enum):
    """The owner of a job, as seen by one of several gateways."""

    LOCAL = "local"
    ELSEWHERE = "elsewhere"
    """The job is queued, or another gateway runs it."""
    ENDED = "ended"
    """The job has ended, or is deleted."""


def abbreviate_id(job: str) -> str:
    """Return a job's name in notifications. Each user of the database can listen, and an id gives access."""
    return job[-12:]


def size_of(result: StoredResult, extra_bytes: int) -> int:
    """Return the bytes of an ended job."""
    return result_bytes(result.outcome) + extra_bytes


def pack(value: msgspec.Struct) -> bytes:
    """Encode a value, with its checksum before it."""
    data = msgspec.msgpack.encode(value)
    return zlib.crc32(data).to_bytes(CHECK_BYTES) + data


def is_intact(data: bytes) -> bool:
    """Return whether an encoded value matches its checksum."""
    return zlib.crc32(memoryview(data)[CHECK_BYTES:]).to_bytes(CHECK_BYTES) == data[:CHECK_BYTES]


def unpack(data: bytes, kind: type[T], upgrade: Callable[[memoryview], memoryview] = memoryview) -> T:
    """Decode a value, whose bytes `upgrade` gives today's form.

    Raises:
        StorageError: the bytes are damaged.
    """
    if not is_intact(data):
        raise StorageError("its stored bytes are damaged")
    try:
        return msgspec.msgpack.decode(upgrade(memoryview(data)[CHECK_BYTES:]), type=kind)
    except (msgspec.MsgspecError, UnicodeDecodeError) as error:
        raise StorageError(f"its stored bytes can't be read ({error})") from error


def unpack_spec(data: bytes) -> JobSpec:
    """Decode a job; see `unpack`."""
    return unpack(data, JobSpec, upgrade_job)
