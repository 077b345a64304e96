"""Debian 12's Patroni must use etcd's API 2: over API 3, a former primary can take over and lose commits."""

import base64
import json

import pytest
import yaml

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

RENDER = """
- hosts: all
  gather_facts: false
  vars_files: ["{{ role }}/defaults/main.yml", "{{ role }}/vars/main.yml"]
  tasks:
    - ansible.builtin.template:
        src: "{{ role }}/templates/{{ item }}.j2"
        dest: "{{ playbook_dir }}/{{ item }}"
        mode: "0600"
      loop: [patroni.yml, javacluster-etcd.service]
"""


@pytest.mark.parametrize(
    ("debian", "stored_version", "section"),
    [("bookworm", None, "etcd"), ("trixie", 15, "etcd"), ("trixie", None, "etcd3")],
    ids=["Debian 12", "Debian 13 before the database's upgrade", "Debian 13"],
)
def test_patroni_and_etcd_use_an_api_that_compares_the_leader_key(tmp_path, debian, stored_version, section):
    secrets = base64.b64encode(json.dumps({"version": stored_version}).encode()).decode()
    variables = {
        "role": str(ROOT / "roles/database"),
        "ansible_facts": {"distribution_release": debian},
        "javacluster_address": "127.0.0.1",
        "database_clients": [],
        "__database_addresses": ["127.0.0.1"],
        "__database_found_secrets": [secrets] if stored_version else [],
    }
    done = run_playbook(tmp_path, {"host": None}, RENDER, "-e", json.dumps(variables))
    assert done.returncode == 0, done.stdout
    patroni = yaml.safe_load((tmp_path / "patroni.yml").read_text())
    assert {"etcd", "etcd3"} & patroni.keys() == {section}
    assert ("--enable-v2" in (tmp_path / "javacluster-etcd.service").read_text()) == (section == "etcd")
