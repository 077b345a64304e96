"""Retiring a gateway keeps its job store."""

import pytest

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

NAMES = ("gateway", "peer", "removed")
PLAYBOOK = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: javacluster, tasks_from: keep_store}
"""


@pytest.mark.parametrize("store", ["jobs.sqlite", "before-restore-1/jobs.sqlite"])
def test_only_a_directory_with_a_store_is_moved_aside_and_named(store, tmp_path):
    hosts = {name: {"javacluster_state_directory": f"{tmp_path / name}/"} for name in NAMES}
    (tmp_path / "peer").mkdir()
    (tmp_path / "gateway" / store).parent.mkdir(parents=True)
    (tmp_path / "gateway" / store).write_text("grades")
    done = run_playbook(tmp_path, hosts, PLAYBOOK)
    assert done.returncode == 0, done.stdout
    (kept,) = tmp_path.glob("*.retired-*")
    assert (kept / "state" / store).read_text() == "grades"
    assert kept.stat().st_mode & 0o077 == 0
    assert kept.name in done.stdout
    assert done.stdout.count("WARNING: the job store") == 1
