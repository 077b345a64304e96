"""The playbooks' checks of the installed release and of the target release."""

import re
import runpy

import pytest

from cluster.version import LEVEL
from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

read_level = runpy.run_path(str(ROOT / "roles/javacluster/filter_plugins/release_level.py"))["read_level"]

PLAYBOOK = """
- hosts: all
  gather_facts: false
  vars:
    __javacluster_may_stop: "{{ may_stop | default(true) }}"
    __javacluster_absent: "{{ absent | default([]) }}"
  tasks:
    - block:
        - import_role: {name: javacluster, tasks_from: check_release}
        - set_fact: {outcome: "{{ 'stops' if __javacluster_is_too_old else 'rolls' }}"}
      rescue:
        - set_fact: {outcome: "{{ ansible_failed_result.msg | trim }}"}
    - debug: {msg: "<{{ inventory_hostname }}: {{ outcome }}>"}
"""
VERSION_FILES = {f"r{step}": f'__version__ = "0.{LEVEL + step}.0"' for step in range(-2, 3)}
# host: the installed release relative to this source, further variables, the expected outcome
CASES = {
    "new": (None, {"may_stop": False}, "rolls"),
    "last": (-1, {"may_stop": False, "absent": ["peer-3"]}, "rolls"),
    "old": (-2, {}, "stops"),
    "old-rolled": (-2, {"may_stop": False}, "Run playbooks/site.yml on every host"),
    "old-rolled-by-variable": (-2, {"javacluster_rolling": True}, "Run playbooks/site.yml on every host"),
    "old-partly": (-2, {"absent": ["peer-3"]}, "does not reach peer-3"),
    "return": (0, {"javacluster_release": "r-1"}, "rolls"),
    "long-return": (0, {"javacluster_release": "r-2"}, "restore the backup"),
    "second-return": (-1, {"javacluster_release": "r-2"}, "restore the backup"),
    "long-return-by-source": (2, {}, "restore the backup"),
}


def test_a_source_has_its_level_and_a_release_without_one_its_minor_version():
    assert read_level((ROOT / "cluster/version.py").read_text()) == LEVEL
    assert read_level('"""Text."""\n\n__version__ = "0.9.0"\n') == 9
    assert read_level(None) == 0


@pytest.mark.exhaustive
@NEEDS_ANSIBLE
def test_only_adjacent_releases_roll_and_older_ones_stop_together(tmp_path):
    hosts = {}
    for name, (step, variables, _) in CASES.items():
        found = {"release": "" if step is None else f"r{step}", "version_files": VERSION_FILES}
        hosts[name] = {"javacluster_found": found, "javacluster_source": str(ROOT), **variables}
    output = run_playbook(tmp_path, hosts, PLAYBOOK).stdout
    outcomes = dict(re.findall(r"<([\w-]+): (.*)>", output))
    for name, (_, _, expected) in CASES.items():
        assert expected in outcomes.get(name, ""), (name, output)
