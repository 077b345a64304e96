"""The database interface of `JobStore`: statements, transactions, a clock and leases."""

from __future__ import annotations

import enum
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import Any, Protocol

from cluster.config import GatewaySettings
from cluster.errors import StorageError
from cluster.gateway.store.records import Ownership
from cluster.gateway.store.usage import Usage

Execute = Callable[[str, Sequence[object]], Any]

UNREACHABLE = "the database of jobs does not answer"


class ConnectionLost(StorageError):
    """The connection ended, or there is none. The transaction has changed nothing, and may be retried."""

    def __init__(self) -> None:
        super().__init__(UNREACHABLE)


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
        usage: the counters, which the engine keeps consistent with the tables across transactions.
        generation: how often the database was opened before; event ids depend on it.
    """

    settings: GatewaySettings
    usage: Usage
    generation: int

    def transaction(self) -> AbstractContextManager[None]:
        """Commit the body of the `with` statement durably, or raise `StorageError` with a remedy."""

    def execute(self, statement: str, parameters: Sequence[object] = ()) -> Any:
        """Execute SQL with `?` placeholders, and return a cursor."""

    def now(self, local: float) -> float:
        """Return the Unix time by the database's clock; `local` is the gateway's."""

    def acquire(self, seq: int) -> None:
        """Record in the table `sent` that this gateway runs the job."""

    def owns(self, seq: int) -> bool:
        """Whether this gateway may requeue or finish the job; not after it has lost its lease."""

    def lease_of(self, seq: int) -> int:
        """Return the job's lease number; 0 if the database is not shared."""

    def scrub(self) -> None:
        """Erase deleted rows from the disk after this transaction."""

    def close(self) -> None:
        """Close the database."""


class SharedEngine(Engine, Protocol):
    """A database that several gateways share; each holds a lease on the jobs that it runs."""

    def renew(self) -> None:
        """Renew this gateway's lease, and revoke expired ones."""

    def interrupt(self) -> None:
        """Abort the current transaction, because the server does not respond. Thread-safe."""

    def locate(self, jobs: Sequence[str]) -> Mapping[str, Ownership]:
        """Return who owns these jobs."""
