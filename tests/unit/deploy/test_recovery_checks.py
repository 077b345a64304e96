"""Which parts recover_majority.yml recovers, and when it refuses. The hosts only report a state."""

import json

import pytest
import yaml

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy, NEEDS_ANSIBLE]

NAMES = ["a", "b", "c"]
GROUPS = """
{hosts: all, gather_facts: false, tasks: [
  group_by: {key: cluster}, group_by: {key: reachable}, group_by: {key: jobs_database}]}
"""
REPORT = """
{hosts: a, gather_facts: false, tasks: [
  debug: {msg: "recovers: {{ groups | select('match', 'recover_') | sort | join(' ') }}."}]}
"""
NEED_REAL_HOSTS = {"Ask the node who leads", "Discard etcd"}


def build_playbook():
    """Return the plays between the preflight and the fence."""
    plays = yaml.safe_load((ROOT / "playbooks/recover_majority.yml").read_text())[1:-2]
    for play in plays:
        play["become"] = False
        play["tasks"] = [task for task in play["tasks"] if task["name"] not in NEED_REAL_HOSTS]
    return yaml.safe_dump([yaml.safe_load(GROUPS), *plays, yaml.safe_load(REPORT)])


def write_copy(directory, commits, has_etcd_data):
    directory.mkdir()
    (directory / "hosts.json").touch()
    state = json.dumps({"has_data": True, "has_etcd_data": has_etcd_data})
    script = f"#!/bin/sh\n[ $1 = inspect ] || exit {0 if commits else 1}\necho '{state}'\n"
    (directory / "command").write_text(script)
    (directory / "command").chmod(0o755)


@pytest.mark.parametrize(
    ("copies", "commits", "votes", "is_accepted", "expected"),
    [
        ("a", False, "a", True, "recovers: recover_database recover_peers."),
        ("a", False, "abc", True, "recovers: recover_database."),
        ("ab", False, "a", False, "recovers: recover_peers."),
        ("a", False, "a", False, "add `-e database_accept_loss=true`"),
        ("a", True, "abc", True, "the majority is not lost"),
        ("ac", False, "abc", True, "a and c each have a copy"),
    ],
    ids=["both", "database", "peers", "no confirmation", "working database", "two copies"],
)
def test_only_a_lost_majority_is_recovered(tmp_path, copies, commits, votes, is_accepted, expected):
    hosts = {}
    for number, name in enumerate(NAMES, 1):
        record = {"may_vote": True, "voter_list": [1, 1, [1, 2, 3]]} if name in votes else {}
        hosts[name] = {"javacluster_id": number, "javacluster_found": {"record": record}}
    for name in copies:
        write_copy(tmp_path / name, commits, has_etcd_data=name != "c")
    variables = {
        "__database_directory": "{{ inventory_dir }}/{{ inventory_hostname }}",
        "__database_command": "{{ __database_directory }}/command",
        "__javacluster_view": {"leader": 1 if len(votes) > 1 else None},
        "javacluster_peer_hosts": NAMES,
        "javacluster_database_hosts": NAMES,
        "database_accept_loss": is_accepted,
        "firewall_members": [],
    }
    done = run_playbook(tmp_path, hosts, build_playbook(), f"--extra-vars={json.dumps(variables)}")
    assert expected in " ".join(done.stdout.split()), done.stdout
    assert (done.returncode == 0) == expected.startswith("recovers")


def test_name_in_the_firewalls_list_is_resolved_before_any_node_stops(tmp_path):
    record = {"may_vote": True, "voter_list": [1, 1, [1, 2, 3]]}
    hosts = {"a": {"javacluster_id": 1, "javacluster_found": {"record": record}}}
    variables = {
        "__database_directory": str(tmp_path),
        "__javacluster_view": {"leader": None},
        "javacluster_peer_hosts": ["a"],
        "javacluster_database_hosts": [],
        "firewall_members": [],
        "firewall_http_allowed": ["empty..label"],  # fails without a question to the resolver
    }
    done = run_playbook(tmp_path, hosts, build_playbook(), f"--extra-vars={json.dumps(variables)}")
    assert "a can't resolve empty..label" in done.stdout, done.stdout
