"""Ansible gives all gateways without a tokens file one owner's token, and prints the link with it."""

import stat

import pytest

from cluster.config.tokens import ensure_owner_token
from cluster.local.cluster import Layout, LocalCluster
from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: pki, tasks_from: compare}
    - ansible.builtin.import_role: {name: pki}
    - ansible.builtin.copy:
        content: "{{ __pki_node_files[-1].content }}"
        dest: "{{ playbook_dir }}/{{ inventory_hostname }}.token"
      when: __pki_node_files[-1].when
    - ansible.builtin.import_role: {name: javacluster, tasks_from: show_address}
"""


def test_gateways_share_one_private_token_that_a_second_run_keeps(tmp_path):
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1, gateways=3))
    secrets = cluster.directory / "authority"
    (cluster.directory / "cluster.key").rename(secrets / "cluster.key")

    def describe(node, role, **variables):
        found = {"config": "", "key_ids": [], "key_digests": []}
        found["authority"] = (secrets / "authority.pem").read_text()
        found["certificate"] = (cluster.node_directory(node) / "node.pem").read_text()
        return {
            "javacluster_name": "local",
            "javacluster_role": role,
            "javacluster_id": node,
            "javacluster_address": "192.0.2.10",
            "javacluster_http": 8888,
            "javacluster_https": "none",
            "javacluster_found": found,
            "pki_controller_directory": str(secrets),
            **variables,
        }

    hosts = {"a": describe(0, "gateway"), "b": describe(2, "gateway"), "c": describe(1, "peer")}
    hosts["d"] = describe(3, "gateway", javacluster_tokens_file="tokens.yml")
    outputs = []
    for _ in range(2):
        done = run_playbook(tmp_path, hosts, PLAYBOOK, ANSIBLE_LIBRARY="roles/javacluster/library")
        assert done.returncode == 0, done.stdout
        outputs.append(done.stdout)
    assert stat.S_IMODE((secrets / "owner.token").stat().st_mode) == 0o600
    token = ensure_owner_token(secrets)
    received = {file.stem: file.read_text().strip() for file in tmp_path.glob("*.token")}
    assert received == {"a": token, "b": token}
    for output in outputs:
        assert f"http://192.0.2.10:8888/teach#{token}\n" in output
        assert output.count(token) == 1
