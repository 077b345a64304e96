"""A release whose Python is gone counts as missing, and its installation repairs it."""

import os
import runpy
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.deploy.playbooks import NEEDS_ANSIBLE
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

ROLE = ROOT / "roles/javacluster"
PYTHON = Path(sys.executable).resolve()


def pack_release(site):
    metadata = site / "node-1.dist-info"
    metadata.mkdir(parents=True)
    (metadata / "entry_points.txt").write_text("[console_scripts]\njavacluster = node:main\n")
    (site / "node.py").write_text("def main(): print('runs')\n")
    return shutil.make_archive(str(site), "gztar", site)


def load_survey(monkeypatch):
    utilities = pytest.importorskip("ansible.module_utils")
    monkeypatch.setattr(utilities, "__path__", [*utilities.__path__, str(ROLE / "module_utils")])
    return runpy.run_path(str(ROLE / "library/javacluster_survey.py"))


def test_release_without_its_python_is_installed_again(tmp_path, monkeypatch):
    find_pythons = load_survey(monkeypatch)["find_pythons"]
    commands = tmp_path / "releases/1/bin"
    commands.mkdir(parents=True)
    (commands / "javacluster").touch()
    for name in ("python", "python3"):
        (commands / name).symlink_to("python3.9")
    assert find_pythons(tmp_path) == {}

    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("PATH", str(PYTHON.parent), prepend=os.pathsep)
    archive = pack_release(tmp_path / "site")
    subprocess.run(["sh", ROLE / "files/install-release", commands.parent, PYTHON.name, archive], check=True)
    assert find_pythons(tmp_path) == {"1": PYTHON.name}
    assert subprocess.check_output([commands / "javacluster"]) == b"runs\n"


def test_release_is_readable_whatever_the_hosts_umask(tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(PYTHON.parent), prepend=os.pathsep)
    archive = pack_release(tmp_path / "site")
    command = ["sh", ROLE / "files/install-release", tmp_path / "release", PYTHON.name, archive]
    subprocess.run(command, check=True, umask=0o077, cwd=tmp_path)
    assert subprocess.check_output(["find", tmp_path / "release", "!", "-perm", "-o=r"]) == b""
