"""An update is taken back under load."""

from __future__ import annotations

import re
from pathlib import Path

from tests.hosts.fleet import Fleet
from tests.hosts.operations import select_source
from tests.hosts.rolls import in_turn, releases
from tests.support.releases import LAST, RELEASES
from tests.support.repository import copy_source


def changed(tmp_path: Path, suffix: str, service: str = "") -> Path:
    """Make a changed copy of the sources: `suffix` ends the version, `service` the module `node.process`."""
    source = copy_source(tmp_path / "source")
    version = source / "cluster" / "version.py"
    version.write_text(re.sub(r'__version__ = "(.*)"', rf'__version__ = "\1{suffix}"', version.read_text()))
    with (source / "cluster" / "node" / "process.py").open("a") as file:
        file.write(service)
    return source


def test_a_roll_to_the_last_release_and_back_by_name_loses_no_request(fleet: Fleet) -> None:
    """An update is taken back, and made again with the release that the nodes still have (V1, V4)."""
    fleet.healthy()
    before, leader = releases(fleet, fleet.peers[0]), fleet.leader()
    with fleet.load():
        said = fleet.playbook("rolling_update", *select_source(RELEASES[LAST]))
        (earlier,) = {releases(fleet, host) for host in fleet.all}
        assert earlier.startswith(f"releases/{LAST}-")
        assert earlier != before
        in_turn(fleet, said, leader)
        fleet.playbook("rolling_update", "-e", f"javacluster_release={Path(before).name}")
    assert {releases(fleet, host) for host in fleet.all} == {before}
    fleet.healthy()


BROKEN = """
_start = start


def start(config, *rest):
    if config.me.role is Role.PEER:
        raise SystemExit(1)
    return _start(config, *rest)
"""


def test_a_release_that_does_not_start_stops_the_roll(fleet: Fleet, tmp_path: Path) -> None:
    """One node is lost, the cluster goes on, and a rollback repairs the node; no request fails."""
    fleet.healthy()
    before, leader = releases(fleet, fleet.peers[0]), fleet.leader()
    with fleet.load():
        said = fleet.playbook(
            "rolling_update",
            *("-e", f"javacluster_source={changed(tmp_path, '+broken', BROKEN)}"),
            *("-e", "javacluster_ready_s=20"),
            fails=True,
        )
        assert [releases(fleet, peer) for peer in fleet.peers].count(before) == len(fleet.peers) - 1, said
        assert all("+broken" in fleet.run(host, "ls /opt/javacluster/releases") for host in fleet.all), (
            "it was there everywhere before anything stopped"
        )
        assert fleet.leader() == leader
        fleet.playbook("rolling_update", "-e", f"javacluster_release={Path(before).name}")
    assert {releases(fleet, host) for host in fleet.all} == {before}
    fleet.healthy()
