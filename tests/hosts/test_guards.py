"""No playbook deletes or strands a store unasked, and a short run still repairs a host."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.hosts.operations import STATE, MaintainedFleet, javacluster, overlay
from tests.hosts.rolls import changes


@pytest.fixture(name="cluster")
def cluster_fixture() -> MaintainedFleet:
    return MaintainedFleet()


def refuse(cluster: MaintainedFleet, playbook: str, *options: str, extra: str = "") -> str:
    """Return the output of a run that must stop before any change."""
    output = cluster.playbook(playbook, *options, extra=extra, fails=True)
    assert changes(output) == []
    return " ".join(output.split())


def test_reset_refuses_a_host_of_another_cluster(cluster, tmp_path):
    limit = ("--limit", cluster.gateway)
    assert "belongs to the cluster" in refuse(cluster, "reset", *limit, "-e", "javacluster_name=other")
    output = refuse(cluster, "reset", *limit, "-e", f"pki_controller_directory={tmp_path}")
    assert "but a cluster is installed" in output


def test_only_gateway_is_not_retired(cluster):
    assert "add a successor" in refuse(cluster, "retire", extra=overlay(retired={cluster.gateway: None}))


def test_gateway_is_not_given_another_store(cluster):
    output = refuse(cluster, "site", "--limit", cluster.gateway, "-e", "javacluster_state_directory=/srv/new")
    assert f"behind in {STATE}" in output


def test_revoked_token_is_not_revived(cluster, tmp_path):
    file = tmp_path / "tokens.yml"
    javacluster("keys", "token", "former", "--file", file)
    javacluster("keys", "token", "course", "--file", file)
    outdated = Path(shutil.copy(file, tmp_path / "outdated.yml"))
    limit = ("--limit", cluster.gateway)
    cluster.playbook("deploy", *limit, "-e", f"javacluster_tokens_file={file}")
    javacluster("keys", "revoke", "former", "--file", file)
    cluster.playbook("deploy", *limit, "-e", f"javacluster_tokens_file={file}")
    assert "would revive" in refuse(cluster, "deploy", *limit, "-e", f"javacluster_tokens_file={outdated}")
    cluster.playbook("deploy", *limit, "-e", "javacluster_remove_tokens=true")


def test_store_outlasts_a_reset_and_its_deletion_must_be_declared(cluster):
    job = cluster.store_job("before the reset")
    limit = ("--limit", cluster.gateway)
    cluster.playbook("reset", *limit)
    assert cluster.on(cluster.gateway).file(f"{STATE}/jobs.sqlite").user == "root"
    assert cluster.run(cluster.gateway, "ls /etc/javacluster").split() == ["authority.pem", "tokens.seen"]
    cluster.playbook("site", *limit)
    assert "before the reset" in cluster.get(job).text

    cluster.playbook("reset", *limit, "-e", "javacluster_delete_store=true")
    assert "would start with an empty job store" in refuse(cluster, "site", *limit)
    cluster.playbook("site", *limit, "-e", f"javacluster_lost_gateways={cluster.gateway}")
    assert cluster.get(job).status == 404


def test_site_repairs_what_the_survey_lets_it_skip(cluster):
    first, second, third = cluster.peers[:3]
    rule = "/etc/needrestart/conf.d/javacluster.conf"
    cluster.run(cluster.gateway, f"echo >{rule}")
    cluster.run(first, "chmod 755 /etc/javacluster && apt-mark auto bubblewrap")
    cluster.run(second, "usermod --shell /bin/sh javacluster")
    cluster.run(third, "dpkg --remove fonts-symbola")
    cluster.playbook("site")
    assert "javacluster" in cluster.on(cluster.gateway).file(rule).content_string
    assert cluster.on(first).file("/etc/javacluster").mode == 0o750
    assert "bubblewrap" in cluster.run(first, "apt-mark showmanual")
    assert cluster.on(second).user("javacluster").shell == "/usr/sbin/nologin"
    assert cluster.on(third).package("fonts-symbola").is_installed
    assert changes(cluster.playbook("site")) == []
