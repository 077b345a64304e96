"""An upgrade of the database continues safely from each state that an interruption can leave."""

import itertools
import json
import runpy
import shutil

import pytest

from tests.support.deploy.playbooks import NEEDS_ANSIBLE
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

ROLE = ROOT / "roles/database"
plan_upgrade = runpy.run_path(str(ROLE / "filter_plugins/upgrade_plan.py"))["plan_upgrade"]
NAMES = ("primary", "second", "third")


def write_data(directory, version):
    directory.mkdir(parents=True)
    (directory / "PG_VERSION").write_text(f"{version}\n")


@pytest.fixture
def hosts(tmp_path, monkeypatch):
    """Three stopped hosts with PostgreSQL 15."""
    monkeypatch.setattr("os.sync", lambda: None)
    host_files = runpy.run_path(str(ROLE / "library/database_upgrade.py"))["HostFiles"]
    for name in NAMES:
        write_data(tmp_path / name / "postgres", 15)
        (tmp_path / name / "secrets.json").write_text('{"password": "p", "version": 15}')
    return {name: host_files(tmp_path / name, tmp_path / name, tmp_path / name / "link") for name in NAMES}


def convert(hosts):
    write_data(hosts["primary"].state / "converted", 17)
    for name, host in hosts.items():
        host.mark({"old": 15, "new": 17, "is_source": name == "primary"})


def plan(hosts, **third):
    common = {"offered": 17, "free_bytes": 2**30}
    states = [host.inspect() | common | {"name": name} for name, host in hosts.items()]
    states[-1] |= third
    planned = plan_upgrade(states)
    return planned["refusal"] or planned["stage"]


def test_data_is_converted_again_while_no_host_has_switched(hosts):
    assert plan(hosts) == "convert"
    convert(hosts)
    assert plan(hosts) == "convert"
    hosts["primary"].unmark()
    assert {path.name for path in hosts["primary"].state.iterdir()} == {"postgres", "secrets.json"}


@pytest.mark.parametrize("progress", list(itertools.product(["none", "half", "all"], repeat=2))[1:], ids=str)
def test_switch_is_completed_once_a_host_has_begun_it(hosts, progress):
    convert(hosts)
    for host, done in zip(hosts.values(), progress, strict=False):
        if done == "half":
            (host.state / "postgres").rename(host.state / "postgres-15")
        elif done == "all":
            host.switch()
    assert plan(hosts) == "switch"

    for host in hosts.values():
        host.switch()
        secrets = host.configuration / "secrets.json"
        assert json.loads(secrets.read_text()) == {"password": "p", "version": 17}
        assert secrets.stat().st_mode & 0o077 == 0
        assert (host.state / "postgres-15/PG_VERSION").read_text() == "15\n"
    assert [host.inspect()["version"] for host in hosts.values()] == [17, 0, 0]


def test_etcd_is_kept_once_the_new_primary_has_started(hosts):
    convert(hosts)
    for host in hosts.values():
        host.switch()
    hosts["primary"].boot_link.symlink_to("unit")
    assert plan(hosts) == "start"
    for name in NAMES[1:]:
        write_data(hosts[name].state / "postgres", 17)
    for host in hosts.values():
        assert plan(hosts) == "start"
        host.unmark()
    assert plan(hosts) == "done"


@pytest.mark.parametrize(("lost", "expected"), [("primary", "no host has"), ("third", "switch")])
def test_empty_database_never_replaces_a_lost_source(hosts, lost, expected):
    convert(hosts)
    hosts["second"].switch()
    shutil.rmtree(hosts[lost].state)
    assert plan(hosts).startswith(expected)


@pytest.mark.parametrize(
    ("third", "expected"),
    [
        ({"offered": 15}, "upgrade the distribution of third"),
        ({"version": 0}, "third has no copy"),
        ({"is_paused": True}, "Patroni is paused"),
        ({"data_bytes": 2**30}, "third needs 1536 MiB"),
        ({"kept": ["/state/postgres-15"]}, "third has /state/postgres-15"),
        ({"kept": ["/state/postgres-13"]}, "convert"),
    ],
)
def test_conversion_needs_each_host_ready(hosts, third, expected):
    assert plan(hosts, **third).startswith(expected)


@pytest.mark.parametrize("leftover", ["converted", "converting/data"])
def test_copy_of_an_interrupted_conversion_counts_as_free_space(hosts, monkeypatch, leftover):
    primary = hosts["primary"]
    usage = shutil.disk_usage(primary.state)
    monkeypatch.setattr("shutil.disk_usage", lambda _path: usage)
    assert primary.inspect()["free_bytes"] == usage.free

    table = primary.state / leftover / "base/1/2"
    table.parent.mkdir(parents=True)
    table.write_bytes(bytes(100))
    assert primary.inspect()["free_bytes"] == usage.free + 100
