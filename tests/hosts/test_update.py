"""The update that users make: the last release's own playbooks install it, and today's update it."""

from __future__ import annotations

import json
from functools import partial
from pathlib import Path

from cluster.client import Retry
from cluster.version import __version__
from tests.hosts.fleet import HELLO, Fleet, ansible, eventually, read_owner_token
from tests.hosts.rolls import in_turn, releases
from tests.releases.classroom import Classroom
from tests.support.releases import LAST, RELEASES, has_changed_since, source_of


def read_executable(fleet: Fleet, host: str) -> str:
    """Return the command line of the node's process, which names the directory of its release."""
    return fleet.run(host, "tr '\\0' ' ' </proc/$(systemctl show --value -p MainPID javacluster)/cmdline")


def test_check_mode_works_on_bare_hosts(fleet: Fleet) -> None:
    fleet.playbook("site", "--check", "--limit", "gateways[0]:peers[0]")
    assert not fleet.on(fleet.peers[0]).file("/opt/javacluster").exists


def test_a_rolling_update_from_the_last_release_loses_no_request_job_or_attempt(
    fleet: Fleet, tmp_path: Path
) -> None:
    gateway = fleet.group("gateways")[0]
    ansible("ansible-playbook", "site.yml", checkout=source_of(RELEASES[LAST]))
    fleet.healthy()
    assert fleet.versions() == {LAST}
    old_release = releases(fleet, gateway)
    body = json.dumps({"source": HELLO.format(f"stored by {LAST}")}).encode()
    stored = fleet.request(gateway, 8888, "POST", "/v1/jobs", body, kind="application/json")
    path = f"/v1/jobs/{json.loads(stored.text)['job']}"
    result = eventually(
        lambda: json.loads(fleet.request(gateway, 8888, "GET", f"{path}?wait=10").text).get("result"),
        "the job ends",
    )
    assert result["runs"][0]["value"] == f"Hello world! stored by {LAST}"

    url = f"http://{fleet.address(gateway)}:8888"
    classroom = Classroom(url, tmp_path / "twice", ("flat", "hidden", "rules"), read_owner_token())

    with fleet.load(others=[partial(classroom.submit_next, Retry(tries=1))]):
        fleet.playbook("provision")
        leader = fleet.leader()
        output = fleet.playbook("rolling_update")
    print(f"{classroom.check_grades()} attempts, each graded once")

    (new_release,) = {releases(fleet, host) for host in fleet.all}
    assert new_release.startswith(f"releases/{__version__}-")
    # The versions are equal until the next release. Only the digest in the name shows that the code is new.
    if has_changed_since(LAST, "cluster"):
        assert new_release != old_release
        in_turn(fleet, output, leader)
    for host in fleet.all:
        assert new_release in read_executable(fleet, host)
    eventually(lambda: fleet.versions() == {__version__}, "all nodes report the new version")
    assert json.loads(fleet.request(gateway, 8888, "GET", path).text)["result"]["runs"] == result["runs"]
