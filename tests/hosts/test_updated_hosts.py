"""A preview, a reset and a new installation on hosts that the last release installed."""

from __future__ import annotations

import json
from pathlib import Path

from tests.hosts.fleet import HELLO, Fleet
from tests.hosts.operations import CHANGED_LIMIT, select_source
from tests.hosts.rolls import changes, releases
from tests.support.releases import LAST, RELEASES, has_changed_since


def test_check_mode_shows_the_pending_changes_and_no_others(fleet: Fleet) -> None:
    """The run would install a release, a limit and a secret. All other tasks report no change."""
    lives = fleet.lives()
    before = releases(fleet, fleet.peers[0])
    secret = "the-key-that-signs-callbacks"
    options = (*select_source(RELEASES[LAST]), *CHANGED_LIMIT, "-e", f"javacluster_callback_key={secret}")
    output = fleet.playbook("site", "--check", "--diff", "-vvv", *options)
    assert sorted(changes(output)) == sorted(
        f"javacluster : Update | Compare the node: [{host}]" for host in fleet.all
    )
    assert output.count("\n+  wall_s: 11\n") == len(fleet.all)
    if has_changed_since(LAST, "cluster"):
        assert output.count(f"\n-{Path(before).name}\n+{LAST}-") == len(fleet.all)
    for host in fleet.all:
        assert f"{host}: restart in turn" in output
    assert secret not in output
    assert fleet.run(fleet.peers[0], "tail -n 1 /etc/javacluster/cluster.key").split()[1] not in output
    assert fleet.lives() == lives
    assert releases(fleet, fleet.peers[0]) == before


def test_site_installs_a_new_cluster_after_a_reset(fleet: Fleet, tmp_path: Path) -> None:
    """The first installation was the last release's. One gateway and one peer get a new authority."""
    gateway, peer = fleet.group("gateways")[0], fleet.peers[0]
    others = {host: None for host in fleet.all if host not in {gateway, peer}}
    options = ("--limit", f"{gateway},{peer}", "-e", f"pki_controller_directory={tmp_path / 'secrets'}")
    fleet.playbook("reset")
    fleet.playbook("site", *options, extra=json.dumps({"retired": {"hosts": others}}))
    assert fleet.submit(HELLO.format("newly installed")).text == "Hello world! newly installed"
    assert len(fleet.info()["nodes"]) == 2
