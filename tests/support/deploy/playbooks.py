"""Runs a small playbook with the project's ansible.cfg and roles, on hosts that are all this machine."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

from tests.support.repository import ROOT

ANSIBLE = shutil.which("ansible-playbook", path=Path(sys.executable).parent)
NEEDS_ANSIBLE = pytest.mark.skipif(not ANSIBLE, reason="needs `make ansible`")


def run_playbook(directory, hosts, playbook, *options, under=(), **variables):
    """Return the finished process; its `stdout` includes the errors. `variables` are for the environment."""
    local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
    (directory / "hosts.yml").write_text(yaml.safe_dump({"all": {"hosts": hosts, "vars": local}}))
    (directory / "playbook.yml").write_text(playbook)
    command = [*under, ANSIBLE, "-i", directory / "hosts.yml", directory / "playbook.yml", *options]
    environment = os.environ | {"ANSIBLE_HOME": str(directory / "home"), "ANSIBLE_NOCOLOR": "1"} | variables
    return subprocess.run(
        command,
        cwd=ROOT,
        env=environment,
        input="",
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
    )
