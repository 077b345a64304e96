"""Acts on the hosts of a drill: cuts their network, replaces one, and runs the commands of a database."""

from __future__ import annotations

import contextlib
import shutil
import subprocess
import tempfile
from collections.abc import Collection, Iterator, Sequence

from cluster.config import load
from cluster.errors import EnvironmentFault
from cluster.local import namespaces
from cluster.local.cluster import AUTHORITY, LocalCluster
from cluster.local.provision import provision

COMMAND_S = 120.0

KEPT = frozenset({"node.yml", "log", "process.json"})
"""Settings come from elsewhere; logs and the identity of the process that was killed are the drill's own."""


@contextlib.contextmanager
def cut_links(cluster: LocalCluster, links: Collection[namespaces.Link]) -> Iterator[None]:
    """Drop all packets on these links during the block. Each node needs a network namespace of its own."""
    network = cluster.layout.network
    assert network is not None  # noqa: S101  (without a network, such faults are left out)
    namespaces.cut(network, links)
    try:
        yield
    finally:
        namespaces.heal(network, {receiver for _sender, receiver in links})


def replace_host(cluster: LocalCluster, node: int) -> None:
    """Delete the files of a node that does not run, and make what a new host of that name gets."""
    for path in cluster.node_directory(node).iterdir():
        if path.name in KEPT:
            continue
        if path.is_dir():
            shutil.rmtree(path)
        else:
            path.unlink()
    provision(load(cluster.config_file(node)), cluster.directory / AUTHORITY)


def run_database_command(command: Sequence[str]) -> None:
    """Run a command without a shell; a server that it starts outlives it, and a Ctrl-C of the drill.

    Raises:
        EnvironmentFault: it failed, so the drill says nothing about the cluster.
    """
    with tempfile.TemporaryFile() as output:  # the server would keep a pipe open
        try:
            status = subprocess.call(
                command,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                timeout=COMMAND_S,
                start_new_session=True,
            )
        except (OSError, subprocess.TimeoutExpired) as error:
            raise EnvironmentFault(f"the database's command `{command[0]}` failed: {error}") from error
        if status:
            output.seek(0)
            text = output.read(1000).decode(errors="replace").strip()
            raise EnvironmentFault(f"the database's command `{command[0]}` exited with {status}: {text}")
