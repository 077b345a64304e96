"""A database host's health report turns Patroni's status into the fields that gateways decode."""

import http.client
import importlib
import json
import threading
import time
from contextlib import closing
from pathlib import Path

import msgspec
import pytest

from cluster.core.health.database import HostReport

FILES = Path(__file__).parents[3] / "roles/database/files"

PRIMARY = {
    "state": "running",
    "role": "master",
    "xlog": {"location": 9000},
    "timeline": 2,
    "replication": [
        {"application_name": "db-2", "state": "streaming", "sync_state": "sync"},
        {"application_name": "db-3", "state": "catchup", "sync_state": "async"},
    ],
}
STANDBY = {"state": "running", "role": "replica", "xlog": {"received_location": 7000}, "timeline": None}
STOPPED = {"state": "stopped", "role": "uninitialized"}


@pytest.fixture
def fetch(monkeypatch, tmp_path):
    """Returns the report that is served for a status of Patroni; None: Patroni and etcd are down."""
    monkeypatch.syspath_prepend(FILES)
    monkeypatch.setattr("sys.dont_write_bytecode", True)
    command = importlib.import_module("javacluster_database")
    health = importlib.import_module("javacluster_database_health")
    (tmp_path / "hosts.json").write_text(json.dumps({"name": "db-1", "hosts": {"db-1": "127.0.0.1"}}))
    monkeypatch.setattr(command, "CONFIGURATION", tmp_path)
    monkeypatch.setattr(command, "STATE", tmp_path)
    monkeypatch.setattr(command, "inspect", lambda: {"needs_restart": True})

    def fetch_report(status, seconds_since_loop=0):
        def request(*_arguments):
            if status is None:
                raise command.NotReady
            now = time.clock_gettime(time.CLOCK_REALTIME)
            return json.dumps(status | {"dcs_last_seen": int(now) - seconds_since_loop})

        monkeypatch.setattr(command.Database, "request", request)
        with health.ReportServer("127.0.0.1", 0, health.collect_report) as server:
            threading.Thread(target=server.handle_request, daemon=True).start()
            with closing(http.client.HTTPConnection(*server.server_address, timeout=60)) as connection:
                connection.request("GET", "/")
                return msgspec.json.decode(connection.getresponse().read(), type=HostReport)

    return fetch_report


@pytest.mark.parametrize("role", ["master", "primary"])
def test_a_primary_reports_only_the_standbys_that_stream(fetch, role):
    report = fetch(PRIMARY | {"role": role})
    assert report.patroni.is_primary
    assert report.patroni.standbys == {"db-2": True}
    assert report.patroni.log_position == 9000
    assert report.etcd_ok


@pytest.mark.parametrize(("status", "position"), [(STANDBY, 7000), (STOPPED, None)])
def test_another_host_reports_its_state_and_position(fetch, status, position):
    patroni = fetch(status).patroni
    assert not patroni.is_primary
    assert patroni.state == status["state"]
    assert patroni.log_position == position


@pytest.mark.parametrize("seconds", [3600, -3600])
def test_a_stalled_loop_is_reported_also_after_the_clock_was_set_back(fetch, seconds):
    assert fetch(PRIMARY, seconds).patroni.loop_age_s > 3000


def test_a_host_reports_its_disk_while_patroni_and_etcd_are_down(fetch):
    report = fetch(None)
    assert report.patroni is None
    assert not report.etcd_ok
    assert 0 < report.disk_free_bytes <= report.disk_size_bytes
    assert report.restart_due
