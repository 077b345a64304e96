"""A cluster that is too old for a rolling update. Each test continues the one before."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

from cluster.version import __version__
from tests.hosts.fleet import HELLO, Fleet, ansible, eventually
from tests.hosts.rolls import changes, releases
from tests.support.releases import RELEASES, TOO_OLD, source_of


def read_result(fleet: Fleet, job: str) -> Any:
    answer = fleet.request(fleet.group("gateways")[0], 8888, "GET", f"/v1/jobs/{job}?wait=10")
    return json.loads(answer.text).get("result")


def read_moments(fleet: Fleet, event: str) -> list[int]:
    """Return when each node's service last had this event. The hosts share one clock."""
    command = f"systemctl show --value -p {event}TimestampMonotonic javacluster"
    return [int(fleet.run(host, command)) for host in fleet.all]


def assert_refused(fleet: Fleet, remedy: str, playbook: str, *arguments: str) -> None:
    lives = fleet.lives()
    output = fleet.playbook(playbook, *arguments, fails=True)
    assert remedy in " ".join(output.split())
    assert changes(output) == []
    assert fleet.lives() == lives


@pytest.fixture(scope="module", autouse=True)
def job(fleet: Fleet) -> str:
    """Install the old release with its own playbooks; return a job that it has stored."""
    ansible("ansible-playbook", "site.yml", checkout=source_of(RELEASES[TOO_OLD]))
    fleet.healthy()
    body = json.dumps({"source": HELLO.format("stored")}).encode()
    answer = fleet.request(
        fleet.group("gateways")[0], 8888, "POST", "/v1/jobs", body, kind="application/json"
    )
    stored: str = json.loads(answer.text)["job"]
    eventually(lambda: read_result(fleet, stored), "the job ends")
    return stored


def test_a_rolling_or_partial_update_is_refused_before_any_change(fleet: Fleet) -> None:
    assert_refused(fleet, "Run playbooks/site.yml on every host", "rolling_update")
    assert_refused(fleet, f"does not reach {fleet.peers[0]}", "site", "--limit=gateways")


def test_an_update_stops_all_nodes_first_and_keeps_the_jobs(fleet: Fleet, job: str) -> None:
    before = read_result(fleet, job)
    started = max(read_moments(fleet, "InactiveExit"))
    assert "STOP FIRST" in fleet.playbook("site")
    stops = read_moments(fleet, "InactiveEnter")
    assert started < min(stops)
    assert max(stops) < min(read_moments(fleet, "InactiveExit"))
    eventually(lambda: fleet.versions() == {__version__}, "all nodes report the new version")
    assert read_result(fleet, job)["runs"] == before["runs"]


def test_a_return_by_two_releases_is_refused_before_any_change(fleet: Fleet) -> None:
    installed = set(fleet.run(fleet.peers[0], "ls /opt/javacluster/releases").split())
    (old,) = installed - {Path(releases(fleet, fleet.peers[0])).name}
    assert_refused(fleet, "restore the backup", "site", "-e", f"javacluster_release={old}")
