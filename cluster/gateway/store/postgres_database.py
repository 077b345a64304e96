"""All connections of one gateway to PostgreSQL: an engine for each lane, the pool and the listener."""

from __future__ import annotations

from collections.abc import Callable, Sequence

from cluster.config import GatewaySettings
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import READING_LANES, Lane
from cluster.gateway.store.postgres import PostgresEngine
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.postgres_extension import ExtensionEngine
from cluster.gateway.store.postgres_notifications import Listener
from cluster.gateway.store.postgres_reads import LookupEngine, SessionPool, SnapshotEngine


class PostgresDatabase:
    """Nothing connects before it is used."""

    def __init__(
        self, connection: PostgresConnection, settings: GatewaySettings, cluster: str, node: int
    ) -> None:
        """`connection` is the template for those of the lanes."""
        connections = {lane: connection.clone() for lane in Lane}
        self.connections = connections
        self._address = connection.address
        self._node = node
        self._listener: Listener | None = None
        self._pool = SessionPool(connection.address, len(READING_LANES), self._count_losses)
        self.queue = PostgresEngine(connections[Lane.QUEUE], settings, cluster, node)
        self.engines: dict[Lane, Engine] = {
            Lane.QUEUE: self.queue,
            Lane.EXTENSION: ExtensionEngine(connections[Lane.EXTENSION], settings, cluster, node),
            Lane.LOOKUPS: LookupEngine(connections[Lane.LOOKUPS], settings, cluster, self._pool),
            Lane.VIEWS: SnapshotEngine(connections[Lane.VIEWS], settings, cluster, self._pool),
            Lane.REPORTS: SnapshotEngine(connections[Lane.REPORTS], settings, cluster, self._pool),
        }

    def listen(self, deliver: Callable[[str, Sequence[str]], None]) -> None:
        """See `Listener`."""
        self._listener = Listener(self._address, self._node, deliver)
        self._listener.start()

    def interrupt(self, waited_s: float) -> None:
        """Abort the transactions that have waited this long for a response. Thread-safe."""
        for connection in self.connections.values():
            if connection.measure_silence() > waited_s:
                connection.interrupt()

    def close(self) -> None:
        """Close the pool and the listener. Each engine is closed by its thread."""
        if self._listener is not None:
            self._listener.stop()
        self._pool.close()

    def _count_losses(self) -> int:
        return self.connections[Lane.QUEUE].losses + self.connections[Lane.EXTENSION].losses
