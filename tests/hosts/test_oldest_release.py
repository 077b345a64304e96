"""Today's playbooks install the oldest release, and update it under load."""

from __future__ import annotations

import json
import subprocess
import sys
from pathlib import Path

from tests.hosts.fleet import HELLO, Fleet, eventually
from tests.hosts.operations import JAVA, STATE, select_source
from tests.hosts.rolls import NEWER, in_turn, releases, runs_first_release
from tests.support.releases import FIRST

LONG_DAYS = 36_500
"""Certificates that expire within this many days are renewed: all of them."""


def certificates(fleet: Fleet) -> set[str]:
    """Return a digest of each node's certificate."""
    return {fleet.run(host, "sha256sum /etc/javacluster/node.pem") for host in fleet.all}


def token(file: Path, name: str) -> str:
    """Make a token for a tenant, as an operator does."""
    command = [str(Path(sys.executable).with_name("javacluster")), "keys", "token", name, "--file", str(file)]
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout.strip()


APART = ("-e", json.dumps({"javacluster_settings": {"java": {**JAVA, "cache_directory": f"{STATE}/first"}}}))
"""These settings, and a directory for what the first release prepares: it would remove what others did."""


LTI = {"lti": {"url": "https://tool.test"}}
WITH_LTI = ("-e", json.dumps({"javacluster_settings": {"java": JAVA, "gateway": LTI}}))


def test_a_rolling_update_from_the_first_release_loses_no_request(fleet: Fleet, tmp_path: Path) -> None:
    """Gateways and followers restart one by one, the leader last, while clients wait (V1, V4).

    All nodes get the first release at once before, which does not know one of the settings. From then on, the
    gateway requires tokens. The update also renews certificates.
    """
    fleet.healthy()
    before, versions = releases(fleet, fleet.peers[0]), fleet.versions()
    file = tmp_path / "tokens.yml"
    first = token(file, "verify")
    told = (
        *("-e", f"javacluster_tokens_file={file}", "-e", f"javacluster_token={first}"),
        *("-e", '{"javacluster_role_settings": {}}'),
        *NEWER,
    )
    runs_first_release(fleet, fleet.playbook("deploy", *select_source(FIRST), *told, *APART))
    fleet.healthy()
    assert fleet.submit(HELLO.format("without a token")).status == 401

    leader, old = fleet.leader(), certificates(fleet)
    with fleet.load(first):
        said = fleet.playbook("rolling_update", "-e", f"pki_renew_days={LONG_DAYS}", *told, *WITH_LTI)
    in_turn(fleet, said, leader)
    assert {releases(fleet, host) for host in fleet.all} == {before}
    eventually(lambda: fleet.versions() == versions, "all run the new one")
    assert "compiler_warmup_rounds: 1" in fleet.run(fleet.peers[0], "cat /etc/javacluster/node.yml")
    assert not old & certificates(fleet), "each has a new one (X1)"
    assert '"kty":"RSA"' in fleet.request(fleet.group("gateways")[0], 8888, "GET", "/lti/keys").text

    assert fleet.submit(HELLO.format("without a token")).status == 401
    life, second = fleet.lives(), token(file, "teacher")
    fleet.playbook("deploy", "--limit", fleet.group("gateways")[0], *told, *WITH_LTI)
    assert fleet.submit(HELLO.format("with another"), second).text == "Hello world! with another"
    assert fleet.lives() == life, "a further token needs no restart"
