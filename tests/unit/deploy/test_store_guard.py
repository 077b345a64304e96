"""`javacluster_require_move` stops only a run that would leave a gateway's own store behind."""

import re

import pytest

from tests.support.playbooks import NEEDS_ANSIBLE, run_playbook

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy, NEEDS_ANSIBLE]

PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: javacluster, tasks_from: protect_gateway}
"""
GROWING = {
    "javacluster_id": 0,
    "javacluster_role": "gateway",
    "javacluster_members": [],
    "javacluster_found": {"config": "node: 0"},
    "javacluster_jobs_database": "dbname=jobs",
    "javacluster_require_move": True,
}
ACCEPTED = {
    "new": {"javacluster_found": {"config": ""}},
    "moved": {"javacluster_found": {"config": "gateway: {jobs_store_file: /jobs-database}"}},
    "moving": {"__javacluster_moves_store": True},
    "without_database": {"javacluster_jobs_database": ""},
    "not_required": {"javacluster_require_move": False},
    "peer": {"javacluster_role": "peer"},
}


def test_only_a_gateway_that_would_leave_its_store_is_refused(tmp_path):
    hosts = {"growing": GROWING} | {name: GROWING | changes for name, changes in ACCEPTED.items()}
    output = run_playbook(tmp_path, hosts, PLAYBOOK).stdout
    failures = dict(re.findall(r"(?m)^(\w+) +: ok=.* failed=(\d)", output))
    assert failures == {"growing": "1"} | dict.fromkeys(ACCEPTED, "0"), output
    assert "playbooks/move_store.yml" in output
