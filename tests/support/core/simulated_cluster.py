"""Real gateways of any releases and a real leader, with simulated workers that run nothing."""

import os
import subprocess
import sys
import tempfile
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

import yaml

from cluster.local.processes import wait_until
from tests.support.capacity import WINDOW, launch
from tests.support.releases import ROOT

READY_S = 180


class SimulatedGateway(NamedTuple):
    address: tuple[str, int]
    pid: int
    directory: Path


@contextmanager
def start_nodes(files, tree=ROOT):
    is_in_product = (Path(tree) / "cluster/tools/capacity/nodes.py").exists()  # as in 0.11.0
    package = "cluster.tools" if is_in_product else "tests.support"
    command = [sys.executable, "-m", f"{package}.capacity.nodes", *files]
    environment = os.environ | {WINDOW: "0", "PYTHONPATH": str(tree)}
    home = files[0].parent
    with (
        (home / "output").open("w") as output,
        subprocess.Popen(command, cwd=home, env=environment, stdout=output, stderr=output) as process,
    ):
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def simulated_cluster(base_port, trees=(ROOT,), database="", workers=1, slots=4, **settings):
    """Yield a gateway with these settings for each source tree. Without `database`, they use SQLite."""
    with ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        first, leader, *others = launch.make_nodes(directory, workers, slots, base_port, len(trees))
        if database:
            address = directory / "address"
            address.touch(0o600)
            address.write_text(database)
            settings["jobs_store_file"] = str(address)
        stack.enter_context(start_nodes([leader]))
        stack.enter_context(start_nodes(others[:workers]))
        gateways = []
        for file, tree in zip([first, *others[workers:]], trees, strict=True):
            document = yaml.safe_load(file.read_text())
            file.write_text(yaml.safe_dump(document | {"gateway": settings}))
            process = stack.enter_context(start_nodes([file], tree))
            port = document["members"][document["node"]]["http"]
            gateways.append(SimulatedGateway((launch.HOST, port), process.pid, file.parent))
        for gateway in gateways:
            _host, port = gateway.address
            is_ready = wait_until(lambda port=port: launch.serves(port), READY_S)
            assert is_ready, (gateway.directory / "output").read_text()
        yield gateways
