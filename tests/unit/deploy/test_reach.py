"""playbooks/reach.yml names ssh's error when it stops a run."""

import pytest

from tests.support.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy, NEEDS_ANSIBLE]

PLAYBOOK = f"""
- {{hosts: all, gather_facts: false, tasks: [group_by: {{key: cluster}}]}}
- import_playbook: "{ROOT}/playbooks/reach.yml"
"""


@pytest.mark.parametrize(
    ("option", "error"),
    [
        ("--limit=dead", "no host responds: dead"),
        ('--extra-vars={"reach_required": ["dead"]}', "a new machine does not respond: dead"),
        ('--extra-vars={"reach_required": ["live"]}', ""),
    ],
)
def test_run_stops_with_the_error_of_ssh_only_for_a_necessary_host(tmp_path, option, error):
    ssh = tmp_path / "ssh"
    ssh.write_text("#!/bin/sh\necho 'No route to host' >&2\nexit 255\n")
    ssh.chmod(0o755)
    hosts = {"live": {}, "dead": {"ansible_connection": "ssh", "ansible_ssh_executable": str(ssh)}}
    done = run_playbook(tmp_path, hosts, PLAYBOOK, option)
    assert (done.returncode != 0) == bool(error), done.stdout
    assert "No route to host" in done.stdout[done.stdout.index(error) :]


def test_run_waits_for_a_late_machine_of_vagrant(tmp_path):
    ssh = tmp_path / "ssh"
    ssh.write_text('#!/bin/sh\nmkdir "$0.tried" 2>/dev/null && exit 255\nshift $(($# - 1))\nsh -c "$1"\n')
    ssh.chmod(0o755)
    hosts = {"late": {"ansible_connection": "ssh", "ansible_ssh_executable": str(ssh)}}
    done = run_playbook(tmp_path, hosts, PLAYBOOK, '--extra-vars={"reach_awaited": ["late"]}')
    assert "no response" in done.stdout
    assert done.returncode == 0, done.stdout
