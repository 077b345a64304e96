"""Runs nodes of a measurement in one process until SIGTERM.

`python -m tests.support.capacity.nodes NODE.yml...`

A worker's file starts a simulated worker (`simulated_workers`); any other file a complete node without its
Java side. The leader's metrics show how many jobs were done.
"""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Any

from twisted.python.failure import Failure

from cluster.config import load
from cluster.ids import Role
from cluster.net import reactor as monotonic
from tests.support.capacity import WINDOW


def main(files: list[str]) -> None:
    """Start all nodes; if one fails to start, all are ended."""
    reactor: Any = monotonic.install()
    # Klein installs a reactor when it is imported, so ours must be there first.
    from tests.support.capacity.simulated_node import SimulatedNode
    from tests.support.capacity.simulated_workers import SimulatedWorker, WorkerGroup

    configs = [load(Path(file)) for file in files]
    nodes = [
        (config, SimulatedNode(config, reactor)) for config in configs if config.me.role is not Role.WORKER
    ]
    workers = [config for config in configs if config.me.role is Role.WORKER]
    group = WorkerGroup(workers, reactor, SimulatedWorker) if workers else None

    def failed(failure: Failure) -> None:
        failure.printTraceback()
        reactor.stop()

    def begin() -> None:
        for config, node in nodes:
            node.start().addErrback(failed)
            if config.me.role is Role.GATEWAY:
                node.load(int(os.environ[WINDOW]))
        if group is not None:
            group.start()

    reactor.callWhenRunning(begin)
    reactor.run()


if __name__ == "__main__":
    main(sys.argv[1:])
