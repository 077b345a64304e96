"""The role `pki` renews an authority that ends soon, and hosts with its former certificate still belong."""

import re
from datetime import timedelta

import pytest
from cryptography import x509

from cluster.local.cluster import Layout, LocalCluster
from cluster.net.clock import utc
from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.network.old_certificates import age_certificates

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: pki, tasks_from: compare}
    - ansible.builtin.import_role: {name: pki}
    - ansible.builtin.assert:
        that:
          - not __pki_outdated
          - __pki_has_expired == has_expired
          - ansible_check_mode or __pki_node_files[1].text != javacluster_found.authority
          - pki_renew_days | int == 450
"""


@pytest.mark.parametrize("days", [430, pytest.param(-4, marks=pytest.mark.lengthy)])
def test_an_old_authority_is_renewed_once(tmp_path, days):
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=1))
    age_certificates(cluster, authority_days=days, node_days=700)
    secrets = cluster.directory / "authority"
    (cluster.directory / "cluster.key").rename(secrets / "cluster.key")
    file = secrets / "authority.pem"
    old = file.read_text()
    certificate = (cluster.node_directory(1) / "node.pem").read_text()
    found = {"authority": old, "certificate": certificate, "config": "", "key_ids": [], "key_digests": []}
    host = {"javacluster_name": "local", "javacluster_role": "peer", "javacluster_id": 1}
    host |= {"javacluster_found": found, "has_expired": days < 0, "pki_controller_directory": str(secrets)}

    def count_changes(*options):
        done = run_playbook(
            tmp_path, {"a": host}, PLAYBOOK, *options, ANSIBLE_LIBRARY="roles/javacluster/library"
        )
        assert done.returncode == 0, done.stdout
        return int(re.search(r"changed=(\d+)", done.stdout)[1])

    assert count_changes("--check") == 1
    assert file.read_text() == old
    assert [count_changes(), count_changes()] == [1, 0]
    renewed = x509.load_pem_x509_certificate(file.read_bytes())
    assert renewed.not_valid_after_utc > utc() + timedelta(days=36499)
    assert list(renewed.extensions) == list(x509.load_pem_x509_certificate(old.encode()).extensions)
