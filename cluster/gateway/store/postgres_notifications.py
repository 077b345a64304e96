"""Lets gateways wake each other with `NOTIFY` and `LISTEN`.

A notification is only a hint to read the tables. Gateways also poll: notifications are lost with a
connection, and do not pass PgBouncer.

The payload is words: the sender's node, a `Topic`, and names.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from threading import Event, Thread

import psycopg

from cluster.gateway.store.engine import Topic
from cluster.gateway.store.postgres_session import is_behind_pooler
from cluster.gateway.store.statements import Query

CHANNEL = "javacluster"

NAMES_MAX = 200
"""Names in one notification, which may have 8,000 bytes."""

RETRY_S = 1.0


def build_queries(node: int, topic: Topic, names: Sequence[str]) -> Iterator[Query]:
    """Yield the statements that notify the other gateways when their transaction commits."""
    for start in range(0, max(1, len(names)), NAMES_MAX):
        payload = " ".join((str(node), topic, *names[start : start + NAMES_MAX]))
        yield Query("SELECT pg_notify(?, ?)", (CHANNEL, payload))


class Listener:
    """Receives the other gateways' notifications, in a thread with its own connection."""

    def __init__(self, address: str, node: int, deliver: Callable[[str, Sequence[str]], None]) -> None:
        """`deliver` gets each topic with its names, in that thread."""
        self._address = address
        self._node = str(node)
        self._deliver = deliver
        self._stopped = Event()

    def start(self) -> None:
        Thread(target=self._run, name="notifications", daemon=True).start()

    def stop(self) -> None:
        """Disconnect within `RETRY_S`."""
        self._stopped.set()

    def _run(self) -> None:
        while not self._stopped.is_set():
            with suppress(psycopg.Error):  # the writers report an outage
                self._listen()
            self._stopped.wait(RETRY_S)

    def _listen(self) -> None:
        with closing(psycopg.connect(self._address, autocommit=True, prepare_threshold=None)) as connection:
            if is_behind_pooler(connection):  # its other clients would get the notifications
                self.stop()
                return
            connection.execute(f"LISTEN {CHANNEL}")
            while not self._stopped.is_set():
                for notification in connection.notifies(timeout=RETRY_S):
                    self._handle(notification.payload)

    def _handle(self, payload: str) -> None:
        match payload.split():
            case [sender, topic, *names] if sender != self._node and not self._stopped.is_set():
                self._deliver(topic, names)
