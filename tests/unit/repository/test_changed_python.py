"""`make` copes with an environment whose Python has changed or gone."""

import os
import shutil
import signal
import subprocess
import sys
import venv

import msgspec
import pytest

from cluster.gateway.store.sqlite import FILE
from cluster.gateway.store.state_files import BACKUP_RECORD, BackupRecord
from cluster.local.cluster import Life
from cluster.local.processes import Process
from tests.support.repository import ROOT

pytestmark = pytest.mark.exhaustive


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    monkeypatch.delenv("JAVACLUSTER_DIRECTORY")
    shutil.copy(ROOT / "Makefile", tmp_path)
    for name in ("scripts", "cluster", "pyproject.toml", "setup.py"):
        (tmp_path / name).symlink_to(ROOT / name)
    venv.create(tmp_path / ".venv", symlinks=True)
    (tmp_path / ".venv/bin/javacluster").touch(mode=0o755)
    (tmp_path / ".venv/.runtime").touch()
    return tmp_path


@pytest.fixture
def node():
    with subprocess.Popen(["sleep", "600"]) as process:
        yield process
        process.kill()


def record(checkout, process):
    directory = checkout / ".javacluster/node-0"
    directory.mkdir(parents=True)
    (directory / "process.json").write_bytes(msgspec.json.encode(Life(process)))


def change_python(checkout):
    (libraries,) = checkout.glob(".venv/lib/python*")
    libraries.rename(libraries.with_name("python3.9"))


def remove_python(checkout):
    (checkout / ".venv/bin/python").unlink()
    (checkout / ".venv/bin/python").symlink_to("gone")


def make(checkout, *arguments):
    return subprocess.check_output(["make", *arguments], cwd=checkout, text=True)


def test_working_environment_is_kept(checkout):
    assert "installing" not in make(checkout, "--dry-run", "up")


@pytest.mark.parametrize("upgrade", [change_python, remove_python])
def test_outdated_environment_is_replaced_after_its_nodes_have_stopped(checkout, node, upgrade):
    record(checkout, Process.of(node.pid))
    upgrade(checkout)
    assert "installing javacluster" in make(checkout, "--dry-run", "up")

    python = checkout / "python"  # adding pip would take seconds
    python.write_text(f'#!/bin/sh\nexec "{sys.executable}" "$@" --without-pip\n')
    python.chmod(0o755)
    make(checkout, ".venv/bin/python", f"PYTHON={python}")
    assert node.poll() == -signal.SIGTERM
    assert not (checkout / ".venv/.runtime").exists()
    assert "prepare python" not in make(checkout, "--dry-run", "up")


@pytest.mark.parametrize(
    ("other", "status"), [({}, -signal.SIGTERM), ({"start": 1}, None), ({"boot": "0"}, None)]
)
def test_down_stops_only_the_recorded_process_without_python(checkout, node, other, status):
    record(checkout, msgspec.structs.replace(Process.of(node.pid), **other))
    remove_python(checkout)
    make(checkout, "down")
    assert node.poll() == status


@pytest.mark.parametrize(("changed", "log", "count"), [(2, b"", 1), (0, b"", 0), (2, b"unapplied", 0)])
def test_down_without_python_copies_a_closed_store_that_is_newer_than_its_backup(
    checkout, changed, log, count
):
    state, backups = checkout / ".javacluster/node-0/state", checkout / "my backups"
    state.mkdir(parents=True)
    backups.mkdir()
    (state / BACKUP_RECORD).write_bytes(msgspec.json.encode(BackupRecord(1, 2, directory=str(backups))))
    (state / FILE).write_bytes(b"work")
    (state / f"{FILE}-wal").write_bytes(log)
    os.utime(state / BACKUP_RECORD, (1, 1))
    os.utime(state / FILE, (changed, changed))
    remove_python(checkout)
    make(checkout, "down")
    copies = [(file.read_bytes(), file.stat().st_mode & 0o777) for file in backups.iterdir()]
    assert copies == [(b"work", 0o600)] * count
