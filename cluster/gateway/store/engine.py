"""The database interface of `JobStore`: statements, transactions, a clock and leases."""

from __future__ import annotations

import enum
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.clock_offset import Moment
from cluster.gateway.store.records import Ownership
from cluster.gateway.store.statements import Parameters, Query, Row
from cluster.gateway.store.usage import Usage

Execute = Callable[[str, Parameters], Any]

UNREACHABLE = "the database of jobs does not answer"


class ConnectionLost(StorageError):
    """The connection ended, or there is none. The transaction has changed nothing, and may be retried."""

    def __init__(self, text: str = UNREACHABLE) -> None:
        super().__init__(text)


class WriteRefused(Exception):
    """The engine's lane may not make this change. The transaction can go on."""


class Topic(enum.StrEnum):
    """The subject of a gateway's notification to the others."""

    QUEUED = "queued"
    """Jobs wait for a gateway to claim them."""
    ENDED = "ended"
    """Jobs have ended or were deleted; the names come from `records.abbreviate_id`."""
    GRADED = "graded"
    """Attempts have their results."""


class CommitOutcome(enum.Enum):
    """The result of looking up a commit that was in doubt."""

    COMMITTED = enum.auto()
    ROLLED_BACK = enum.auto()
    UNKNOWN = enum.auto()
    """The database no longer has the record that would show the outcome."""


class CommitInDoubt(StorageError):
    """The connection ended during a commit. The transaction may be durable, and must not be retried.

    Attributes:
        look_up: returns the outcome, or raises `StorageError`. Valid until the engine's next transaction.
    """

    def __init__(self, look_up: Callable[[], CommitOutcome]) -> None:
        super().__init__(UNREACHABLE)
        self.look_up = look_up


class Engine(Protocol):
    """A database with the tables of `schema`.

    Attributes:
        usage: the counters, which the engine keeps consistent with the tables across transactions. They
            are current after a transaction's first statement, and only in the queue's lane.
        is_shared: several gateways use the database, so that jobs have leases.
        generation: how often the database was opened before; event ids depend on it.
    """

    settings: GatewaySettings
    usage: Usage
    generation: int
    is_shared: bool

    def transaction(self) -> AbstractContextManager[None]:
        """Commit the body of the `with` statement durably, or raise `StorageError` with a remedy."""

    def execute(self, statement: str, parameters: Parameters = ()) -> Any:
        """Execute SQL (`statements`), and return a cursor. Its error may be raised by a later call."""

    def fetch(self, *queries: Query) -> list[list[Row]]:
        """Return the rows of each query in one round trip, which can also begin the transaction."""

    def now(self, local: float) -> float:
        """Return the Unix time by the database's clock; `local` is the gateway's."""

    def convert_time(self, moment: Moment) -> float:
        """Return the Unix time that the database's clock showed at an earlier moment."""

    def measure_silence(self) -> float:
        """Return the seconds for which the engine has been waiting for a server's response. Thread-safe."""

    def require_replication(self) -> None:
        """Let the commit wait until synchronous standbys have all that this transaction has read.

        A retry may find the rows of a commit whose own wait was cut short, and would write nothing itself.
        """

    def acquire(self, jobs: Sequence[str]) -> None:
        """Record in the table `sent` that this gateway runs the jobs, and count their leases."""

    def owns(self, owner: int | None) -> bool:
        """Whether this gateway may requeue or finish a job of this owner; not after it has lost its lease."""

    def lock_queue(self) -> None:
        """Allow this transaction to change uploads, although it is in another lane."""

    def lock_out_last_release(self) -> None:
        """Let the last release refuse this store and its backups, once this transaction has committed.

        Call this in each transaction that stores something which that release would misread.

        Raises:
            UpdateIncomplete: a gateway of that release shares the store, or a backup delays the change.
        """

    def notify(self, topic: Topic, names: Iterable[str] = ()) -> None:
        """Wake the other gateways when this transaction commits. A name is a short word."""

    def scrub(self) -> None:
        """Erase deleted rows from the disk after this transaction."""

    def close(self) -> None:
        """Close the database."""


class SharedEngine(Engine, Protocol):
    """A database that several gateways share; each holds a lease on the jobs that it runs."""

    def renew(self) -> None:
        """Renew this gateway's lease, and revoke expired ones."""

    def locate(self, jobs: Sequence[str]) -> Mapping[str, Ownership]:
        """Return who owns these jobs."""
