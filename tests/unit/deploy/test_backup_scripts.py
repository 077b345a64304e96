"""The scripts that receive and prune scheduled backups."""

import hashlib
import os
import shutil
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from cluster.config import GatewaySettings
from cluster.gateway.store import rotation
from cluster.gateway.store.backup import back_up, restore
from cluster.gateway.store.sqlite import SqliteEngine
from cluster.teaching.exercise_server.store.exercises import read_key

pytestmark = pytest.mark.exhaustive

RECEIVE = Path(__file__).resolve().parents[3] / "roles/backup/files/receive-backup"
DATA = b"a backup"
CHECKSUM = hashlib.sha256(DATA).hexdigest()


@pytest.fixture
def receive(tmp_path_factory):
    """Runs the receiver's scripts, which the role copies into one directory."""
    home = tmp_path_factory.mktemp("home")
    for script in (RECEIVE, rotation.__file__):
        shutil.copy(script, home)

    def run(directory, request, data=DATA):
        environment = {"PATH": os.environ["PATH"], "SSH_ORIGINAL_COMMAND": request}
        command = [home / RECEIVE.name, directory, "2"]
        return subprocess.run(
            command, input=data, env=environment, capture_output=True, check=False
        ).returncode

    return run


def test_a_check_stores_nothing_and_needs_the_directory(receive, tmp_path):
    assert (receive(tmp_path, "check"), os.listdir(tmp_path)) == (0, [])
    assert receive(tmp_path / "missing", "check") != 0


def test_the_newest_backups_and_the_operators_files_stay(receive, tmp_path):
    (tmp_path / "0-kept.sqlite").touch()
    for day in "123":
        assert receive(tmp_path, f"2027010{day}T000000Z {CHECKSUM}") == 0
    kept = ["0-kept.sqlite", "20270102T000000Z.sqlite", "20270103T000000Z.sqlite"]
    assert sorted(os.listdir(tmp_path)) == kept
    assert (tmp_path / kept[-1]).read_bytes() == DATA


def test_the_new_backup_stays_although_the_clock_was_set_back(receive, tmp_path):
    for day in "561":
        assert receive(tmp_path, f"2027010{day}T000000Z {CHECKSUM}") == 0
    assert sorted(os.listdir(tmp_path)) == ["20270101T000000Z.sqlite", "20270106T000000Z.sqlite"]


@pytest.mark.parametrize(
    ("command", "data"),
    [
        (f"20270102T000000Z {CHECKSUM}", DATA[:-1]),
        (f"20270101T000000Z {hashlib.sha256(b'other').hexdigest()}", b"other"),
        (f"monday {CHECKSUM}", DATA),
        (f"first line\n20270102T000000Z {CHECKSUM}", DATA),
        ("", DATA),
    ],
    ids=["truncated", "existing name", "other name", "two lines", "login"],
)
def test_a_refused_copy_changes_nothing(receive, tmp_path, command, data):
    (tmp_path / "20270101T000000Z.sqlite").write_bytes(DATA)
    assert receive(tmp_path, command, data) != 0
    assert [file.read_bytes() for file in tmp_path.iterdir()] == [DATA]


def back_up_store(store, target):
    """Start a store as a gateway does, and return the contents of its backup."""
    with closing(SqliteEngine(store, GatewaySettings())) as engine:
        read_key(engine.execute)
    back_up(store, target)
    return target.read_bytes()


def test_backups_of_a_replacements_store_displace_only_each_other(receive, tmp_path):
    copies = tmp_path / "copies"
    copies.mkdir()

    def send(day, data):
        assert receive(copies, f"2027010{day}T000000Z {hashlib.sha256(data).hexdigest()}", data) == 0

    def list_days():
        return "".join(sorted(name[7] for name in os.listdir(copies)))

    lost = back_up_store(tmp_path / "lost", tmp_path / "lost-backup")
    empty = back_up_store(tmp_path / "replacement", tmp_path / "empty-backup")
    for day in "12":
        send(day, lost)
    for day in "345":
        send(day, empty)
    assert list_days() == "1245"

    restore(tmp_path / "lost-backup", tmp_path / "replacement")
    send("6", back_up_store(tmp_path / "replacement", tmp_path / "restored-backup"))
    assert list_days() == "2456"


def test_same_tells_backups_of_one_store_from_those_of_another(tmp_path):
    back_up_store(tmp_path / "store", tmp_path / "first")
    back_up_store(tmp_path / "store", tmp_path / "second")
    back_up_store(tmp_path / "replacement", tmp_path / "other")
    command = [rotation.__file__, "--same", tmp_path / "first"]
    assert subprocess.run([*command, tmp_path / "second"], check=False).returncode == 0
    assert subprocess.run([*command, tmp_path / "other"], check=False).returncode == 3
