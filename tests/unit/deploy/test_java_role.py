"""The JDK of the role java: real Ansible on local hosts, with stand-ins for dpkg-query and sudo."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
import yaml

ROOT = Path(__file__).resolve().parents[3]
ANSIBLE = shutil.which("ansible-playbook", path=Path(sys.executable).parent)
pytestmark = [pytest.mark.exhaustive, pytest.mark.skipif(not ANSIBLE, reason="needs `make ansible`")]

# host: distribution, installed JDK, settings of `java`, further variables, the JDK that it should get
CASES = {
    "new": ("trixie", 0, {}, {}, 25),
    "installed": ("trixie", 21, {"default": 25}, {}, 21),
    "upgraded": ("trixie", 17, {}, {}, 17),
    "upgraded-and-asked": ("trixie", 17, {"default": 25}, {}, 25),
    "second-run": ("resolute", 21, {}, {}, 21),
    "default": ("noble", 0, {"default": "17"}, {}, 17),
    "default-unavailable": ("trixie", 0, {"default": 17}, {}, 25),
    "home": ("trixie", 0, {"default": 25, "home": "/usr/lib/jvm/java-21-openjdk-amd64"}, {}, 21),
    "joins": ("resolute", 0, {}, {"java_cluster_hosts": ["new", "joins", "outside-limit"]}, 21),
    "outside-limit": ("trixie", 21, {}, {}, None),
}
CHOICE = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.import_role: {name: java, tasks_from: survey}
    - ansible.builtin.debug: {msg: "{{ inventory_hostname }} gets {{ java_package }}."}
"""


def write_script(path, text):
    path.parent.mkdir(exist_ok=True)
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


def run_playbook(tmp_path, hosts, playbook, *options):
    inventory = {"all": {"hosts": hosts, "vars": {"ansible_connection": "local"}}}
    (tmp_path / "hosts.yml").write_text(yaml.safe_dump(inventory))
    (tmp_path / "playbook.yml").write_text(playbook)
    command = [ANSIBLE, "-i", tmp_path / "hosts.yml", tmp_path / "playbook.yml", *options]
    environment = {"ANSIBLE_HOME": str(tmp_path / "home"), "PATH": f"{tmp_path}:{os.environ['PATH']}"}
    done = subprocess.run(
        command, cwd=ROOT, env=os.environ | environment, input="", capture_output=True, text=True
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_hosts_and_clusters_keep_their_jdk_and_new_ones_get_the_newest(tmp_path):
    hosts = {}
    for name, (release, installed, java, variables, _) in CASES.items():
        package = f"openjdk-{installed}-jdk-headless" if installed else "dpkg"
        write_script(tmp_path / name / "dpkg-query", f"echo installed {package}")
        write_script(tmp_path / name / "python", f'PATH={tmp_path / name}:$PATH exec "{sys.executable}" "$@"')
        hosts[name] = {
            "ansible_python_interpreter": str(tmp_path / name / "python"),
            "release": release,
            "javacluster_settings": {"java": java},
            **variables,
        }
    facts = '{"ansible_facts": {"distribution_release": "{{ release }}"}}'
    output = run_playbook(tmp_path, hosts, CHOICE, "--limit", "!outside-limit", "--extra-vars", facts)
    for name, (*_, expected) in CASES.items():
        assert expected is None or f" {name} gets openjdk-{expected}-jdk-headless." in output, output


@pytest.mark.parametrize("programs", [["sudo"], ["sudo", "sudo.ws"]], ids=["sudo", "sudo-rs"])
def test_the_original_sudo_is_used_where_sudo_rs_has_its_name(tmp_path, programs):
    if shutil.which("sudo.ws"):
        pytest.skip("this host's own sudo.ws would be found")
    for name in programs:
        write_script(tmp_path / name, f'echo {name} >{tmp_path}/used; shift $(($# - 3)); exec "$@"')
    hosts = {"host": {"ansible_python_interpreter": sys.executable}}
    playbook = "- {hosts: all, gather_facts: false, become: true, become_user: other, tasks: [raw: 'true']}"
    run_playbook(tmp_path, hosts, playbook)
    assert (tmp_path / "used").read_text().strip() == programs[-1]
