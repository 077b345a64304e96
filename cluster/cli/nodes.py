"""Starts nodes of an embedded cluster: `python -m cluster.cli.nodes --config FILE --config FILE`."""

from __future__ import annotations

import gc
import importlib
import sys
from pathlib import Path

from cluster.cli import main
from cluster.local.forks import fork

SHARED = (
    "cluster.core.node",
    "cluster.gateway.components",
    "cluster.gateway.routes.openapi",
    "cluster.gateway.routes.v1",
    "cluster.gateway.server.site",
    "cluster.java.runner",
    "cluster.local.provision",
    "cluster.net.driver",
    "cluster.net.fd_limits",
    "cluster.net.udp.flood_guard",
    "cluster.telemetry.logs",
    "cluster.telemetry.metrics",
    "twisted.web.template",
    "werkzeug.routing",
)
"""With what they import, these are all modules of a node but those that import Klein.

Klein imports the global reactor, and each process needs a reactor of its own.
"""

if __name__ == "__main__":
    gc.disable()
    for module in SHARED:
        importlib.import_module(module)
    gc.freeze()  # a garbage collection would write to the memory that the nodes share
    main(["node", "--config", str(fork([Path(name) for name in sys.argv[2::2]]))])
