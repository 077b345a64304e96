"""The decisions of the programs that the role `database` installs."""

import importlib
import os
from contextlib import suppress
from pathlib import Path
from types import SimpleNamespace

import pytest
import yaml

ROLE = Path(__file__).resolve().parents[3] / "roles/database"
SETTINGS = yaml.safe_load((ROLE / "vars/main.yml").read_text())["__database_settings"]
MIB = 2**20


@pytest.fixture
def command(monkeypatch):
    monkeypatch.syspath_prepend(ROLE / "files")
    return importlib.import_module("javacluster_database")


@pytest.fixture
def watchdog(command):
    return importlib.import_module("javacluster_database_watchdog")


@pytest.mark.parametrize(
    ("sizes", "is_running", "waited_s"),
    [([], False, 3), (range(1, 11), False, 12), ([1, 2] * 10, False, 4), (range(1, 11), True, 3)],
    ids=["no copy", "growing copy", "repeated copy", "running server"],
)
def test_wait_continues_only_while_a_copy_grows(command, monkeypatch, tmp_path, sizes, is_running, waited_s):
    sleeps = []
    clock = SimpleNamespace(CLOCK_MONOTONIC=0, clock_gettime=lambda _: sum(sleeps), sleep=sleeps.append)
    monkeypatch.setattr(command, "time", clock)
    monkeypatch.setattr(command, "STATE", tmp_path)
    (tmp_path / "postgres").mkdir()
    if is_running:
        (tmp_path / "postgres/postmaster.pid").touch()
    remaining = iter(sizes)

    def check():
        if size := next(remaining, 0):
            (tmp_path / "postgres/table").write_bytes(bytes(size))
        raise command.NotReady

    with pytest.raises(command.NotReady):
        command.retry(check, 3, command.measure_copy)
    assert sum(sleeps) == waited_s


def test_database_with_all_settings_gets_no_patch(command):
    assert command.find_missing_settings(SETTINGS, SETTINGS) == {}


def test_patch_adds_missing_settings_and_keeps_the_operators_values(command):
    current = {"ttl": 60, "synchronous_mode": False, "postgresql": {"parameters": {"wal_keep_size": "9GB"}}}
    patch = command.find_missing_settings(current, SETTINGS)
    assert patch["maximum_lag_on_failover"] == 2**50
    assert "ttl" not in patch
    assert "synchronous_mode" not in patch
    assert "wal_keep_size" not in patch["postgresql"]["parameters"]
    assert patch["postgresql"]["parameters"]["max_slot_wal_keep_size"] == "1GB"


@pytest.mark.parametrize(
    ("loaded", "patched"),
    [("", "a,b"), ("own", "own,a,b"), ("b, own", "b,own,a"), ("b, own, a", None)],
)
def test_patch_keeps_the_operators_preloaded_libraries(command, loaded, patched):
    name = "shared_preload_libraries"
    assert command.find_missing_settings({name: loaded}, {name: "a,b"}).get(name) == patched


@pytest.mark.parametrize(
    ("program", "service"),
    [
        ("lib/postgresql/15/bin/postgres", "javacluster-database"),
        ("bin/patroni", "javacluster-database"),
        ("bin/etcd", "javacluster-etcd"),
    ],
)
def test_updated_program_needs_a_restart_of_its_running_service(
    command, monkeypatch, tmp_path, program, service
):
    for name in ("PROGRAMS", "RUN", "UNITS", "CONFIGURATION"):
        monkeypatch.setattr(command, name, tmp_path)
    file = tmp_path / program
    file.parent.mkdir(parents=True)
    file.touch()
    os.utime(file, (0, 0))  # as dpkg does
    installed = file.stat().st_ctime
    assert not command.needs_restart()

    stamp = tmp_path / service / "started"
    stamp.parent.mkdir()
    stamp.touch()
    os.utime(stamp, (installed - 1, installed - 1))
    assert command.needs_restart()
    os.utime(stamp, (installed + 1, installed + 1))
    assert not command.needs_restart()


@pytest.mark.parametrize(
    ("polls", "is_stalled"),
    [
        ("P" * 99, False),
        ("U" * 99, False),
        ("PMM", False),
        ("PMMM", True),
        ("PMMPMM", False),
        ("PMMU" + "M" * 29, False),
        ("PMMU" + "M" * 30, True),
        ("M" * 99, False),
    ],
)
def test_patroni_is_stalled_only_if_its_key_stays_missing(watchdog, polls, is_stalled):
    keys = {key.name[0]: key for key in watchdog.MemberKey}
    detector = watchdog.StallDetector()
    for letter in polls:
        detector.record(keys[letter])
    assert detector.is_stalled == is_stalled


@pytest.mark.parametrize(
    ("status", "standby", "free_bytes", "switches"),
    [
        ('{"role": "master"}', "b", 256 * MIB, True),
        ('{"role": "primary"}', "b", 256 * MIB, True),
        ('{"role": "primary"}', "b", 255 * MIB, False),
        ('{"role": "primary"}', "", 256 * MIB, False),
        ('{"role": "primary", "pause": true}', "b", 256 * MIB, False),
        ('{"role": "replica"}', "b", 256 * MIB, False),
    ],
)
def test_full_disk_causes_a_switchover_only_where_that_helps(
    command, watchdog, monkeypatch, status, standby, free_bytes, switches
):
    database = command.Database("a", {})
    replication = command.Replication("a", frozenset("b"), standby)
    switched = []
    monkeypatch.setattr(database, "request", lambda *_: status)
    monkeypatch.setattr(database, "read_replication", lambda: replication)
    monkeypatch.setattr(watchdog, "read_free_bytes", lambda *_: free_bytes)
    monkeypatch.setattr(watchdog, "switch_over", switched.append)
    with suppress(command.NotReady):
        watchdog.leave_full_disk(database)
    assert bool(switched) == switches
