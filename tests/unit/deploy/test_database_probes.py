"""When the role `database` looks for blocked ports."""

import json

import pytest
import yaml

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy, NEEDS_ANSIBLE]

ROLE = ROOT / "roles/database"


def find_condition(tasks):
    for task in tasks:
        if task.get("ansible.builtin.include_role", {}).get("tasks_from") == "probe":
            return task["when"]
        if condition := find_condition(task.get("block", [])):
            return condition
    return None


@pytest.mark.parametrize("tasks", ["main.yml", "configure_client.yml"])
@pytest.mark.parametrize(("other", "probes"), [({}, True), ({"content": "e30="}, False)])
def test_installed_host_probes_only_if_another_host_is_new(tmp_path, tasks, other, probes):
    condition = find_condition(yaml.safe_load((ROLE / "tasks" / tasks).read_text()))
    play = {
        "hosts": "installed",
        "gather_facts": False,
        "vars_files": [str(ROLE / "vars/main.yml")],
        "vars": {"database_hosts": ["installed", "other", "dead"], "__database_client_written": {}},
        "tasks": [{"debug": {"msg": "it probes"}, "when": condition}],
    }
    hosts = {
        "installed": {"__database_secrets_file": {"content": "e30="}},
        "other": {"__database_secrets_file": other},
        "dead": {},
    }
    done = run_playbook(tmp_path, hosts, json.dumps([play]))
    assert done.returncode == 0, done.stdout
    assert ("it probes" in done.stdout) == probes
