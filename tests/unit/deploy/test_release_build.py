"""The first and the last play of site.yml: the build in the background, and the address."""

import json
import re
import sys

import pytest

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, pytest.mark.lengthy, NEEDS_ANSIBLE]

# A Python whose pip only records each build, and waits until the playbook lets it end.
PYTHON = """#!/bin/sh
case "$*" in
  '-m pip wheel'*) echo build >>{work}/builds; timeout 120 sh -c 'until [ -e {work}/go ]; do sleep 1; done' ;;
  '-m pip install'*) while [ "$1" != --target ]; do shift; done; mkdir -p "$2/bin" ;;
  '-m compileall'* | '-m frontend'*) ;;
  *) exec "{python}" "$@" ;;
esac
"""
FACTS = """
- hosts: all
  gather_facts: false
  tasks:
    - set_fact: {distribution_release: "{{ release }}", machine: x86_64, cacheable: true}
    - import_role: {name: javacluster, tasks_from: start_build}
"""
BUILD = """
    - wait_for: {path: "{{ work }}/builds", timeout: 120}
      run_once: true
      when: not ansible_check_mode
    - raw: touch {{ work }}/go
      run_once: true
    - import_role: {name: javacluster, tasks_from: build_release}
    - debug: {msg: "release {{ __javacluster_wanted }}"}
"""
ADDRESS = """
- hosts: all
  gather_facts: false
  serial: 1
  vars: {javacluster_role: gateway, javacluster_address: 192.0.2.10, javacluster_http: 8888}
  tasks:
    - import_role: {name: javacluster, tasks_from: show_address}
"""


def describe_host(release, *installed):
    return {"release": release, "javacluster_found": {"releases": list(installed)}}


HOSTS = {
    "old": describe_host("bookworm", "9.8"),
    "a": describe_host("trixie"),
    "b": describe_host("trixie"),
}


@pytest.fixture
def variables(tmp_path):
    source = tmp_path / "My Projects"
    for name in ("cluster", "javacluster", "frontend", "scripts"):
        (source / name).mkdir(parents=True)
    (source / "cluster/version.py").write_text('__version__ = "9.9"\n')
    for name in ("pyproject.toml", "setup.py", "scripts/constraints.txt", "README.md", "LICENSE"):
        (source / name).touch()
    python = tmp_path / "python for café"
    python.write_text(PYTHON.format(work=tmp_path, python=sys.executable))
    python.chmod(0o755)
    script = ROOT / "roles/javacluster/files/build-wheels"
    values = {
        "work": tmp_path,
        "__javacluster_build": [script, python, source, tmp_path / "wheels"],
        "javacluster_wheel_directory": tmp_path / "wheels",
    }
    return f"--extra-vars={json.dumps(values, default=str)}"


def test_build_begins_in_the_background_and_runs_once_for_each_platform(tmp_path, variables):
    done = run_playbook(tmp_path, HOSTS, FACTS + BUILD, variables)
    assert done.returncode == 0, done.stdout
    assert "WARNING" not in done.stdout
    (release,) = re.findall(r"release (9\.9-\w+) \[a, b, old\]", done.stdout)
    archives = sorted(path.name for path in tmp_path.glob("wheels/*.gz"))
    assert archives == [f"{release}-py{python}-x86_64-installed.tar.gz" for python in ("3.11", "3.13")]
    assert (tmp_path / "builds").read_text() == "build\n" * 2


@pytest.mark.parametrize(
    ("hosts", "playbook", "options"),
    [
        ({"old": HOSTS["old"]}, FACTS, ()),
        ({"new": describe_host("unsupported")}, FACTS, ()),
        ({"new": HOSTS["a"]}, FACTS + BUILD, ("--check",)),
    ],
    ids=["installed host", "unknown distribution", "preview"],
)
def test_no_build_begins_without_need(tmp_path, variables, hosts, playbook, options):
    done = run_playbook(tmp_path, hosts, playbook, variables, *options)
    assert done.returncode == 0, done.stdout
    assert not (tmp_path / "wheels").exists()


def test_address_is_the_one_that_clients_use(tmp_path):
    named = {
        "javacluster_virtual_address": "192.0.2.20",
        "javacluster_virtual_name": "java.example.net",
        "javacluster_tls_certificate_file": "chain.pem",
        "javacluster_tokens_file": "tokens.yml",
    }
    plain = {"javacluster_virtual_address": "2001:db8::1", "javacluster_https": "none"}
    hosts = {"a": {}, "b": named, "c": plain}
    output = run_playbook(tmp_path, hosts, ADDRESS).stdout
    assert re.findall(r"JAVACLUSTER_GATEWAY='?([^\s']*)", output) == [
        "https://192.0.2.10:8888",
        "https://java.example.net:8888",
        "http://[2001:db8::1]:8888",
    ], output
    assert output.count("JAVACLUSTER_TOKEN") == 1
    assert output.count(f"JAVACLUSTER_CA_FILE={tmp_path}/secrets/authority.pem") == 1
