#!/usr/bin/python3
"""Serves this host's health report to the gateways: what its Patroni, its etcd and its disk show.

The report is read-only, and has no secret. Gateways can't ask Patroni and etcd themselves, because the
client certificate that both require would let them control the database.
"""

from __future__ import annotations

import json
import math
import shutil
import socket
import socketserver
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler
from typing import Any

import javacluster_database
from javacluster_database import Database, NotReady

PORT = 8009
CACHE_S = 0.5
"""Seconds for which clients share one report, so that they can't load Patroni and etcd."""
CLIENT_TIMEOUT_S = 5.0


def read_patroni(database: Database) -> dict[str, Any] | None:
    """Return the state of this host's PostgreSQL; None if its Patroni does not respond."""
    try:
        status = json.loads(database.request(database.name, javacluster_database.PATRONI_PORT, "/patroni"))
    except NotReady:
        return None
    log = status.get("xlog", {})
    streams = [row for row in status.get("replication", []) if row["state"] == "streaming"]
    return {
        "state": status["state"],
        "is_primary": status.get("role") in {"master", "primary"},
        "is_paused": status.get("pause", False),
        # Patroni reads etcd in each loop. The difference is negative after the clock was set back.
        "loop_age_s": abs(time.clock_gettime(time.CLOCK_REALTIME) - status["dcs_last_seen"]),
        "timeline": status.get("timeline") or 0,
        "log_position": log.get("location") or log.get("received_location"),
        "standbys": {row["application_name"]: row["sync_state"] in {"sync", "quorum"} for row in streams},
    }


def is_etcd_ok(database: Database) -> bool:
    try:
        database.check_etcd(database.name)
    except NotReady:
        return False
    return True


def load_database() -> Database:
    return Database(**json.loads((javacluster_database.CONFIGURATION / "hosts.json").read_text()))


def collect_report() -> dict[str, Any]:
    """Return the fields of `HostReport` in cluster/core/health/database.py."""
    database = load_database()
    with ThreadPoolExecutor(1) as threads:  # so that the two timeouts overlap
        etcd_ok = threads.submit(is_etcd_ok, database)
        patroni = read_patroni(database)
    disk = shutil.disk_usage(javacluster_database.STATE)
    return {
        "name": database.name,
        "disk_free_bytes": disk.free,
        "disk_size_bytes": disk.used + disk.free,  # without the blocks that only root may use
        "restart_due": javacluster_database.inspect()["needs_restart"],
        "etcd_ok": etcd_ok.result(),
        "patroni": patroni,
    }


class ReportServer(socketserver.ThreadingTCPServer):
    """Unlike `HTTPServer`, this class does not look up its own host name."""

    allow_reuse_address = True
    daemon_threads = True

    def __init__(self, host: str, port: int, collect: Callable[[], dict[str, Any]]) -> None:
        self.address_family = socket.AF_INET6 if ":" in host else socket.AF_INET
        self._collect = collect
        self._lock = threading.Lock()
        self._report = b""
        self._collected_at = -math.inf
        super().__init__((host, port), ReportHandler)

    def get_report(self) -> bytes | None:
        """Return a current report; None if an earlier request hangs, for example on the disk."""
        if not self._lock.acquire(timeout=CLIENT_TIMEOUT_S):
            return None
        try:
            if time.clock_gettime(time.CLOCK_MONOTONIC) - self._collected_at >= CACHE_S:
                self._report = json.dumps(self._collect()).encode()
                self._collected_at = time.clock_gettime(time.CLOCK_MONOTONIC)
            return self._report
        finally:
            self._lock.release()


class ReportHandler(BaseHTTPRequestHandler):
    server: ReportServer
    timeout = CLIENT_TIMEOUT_S

    def handle(self) -> None:
        with suppress(ConnectionError):  # the gateway's timeout has ended the request
            super().handle()

    def do_GET(self) -> None:
        if self.path != "/":
            self.send_error(HTTPStatus.NOT_FOUND)
            return
        report = self.server.get_report()
        if report is None:
            self.send_error(HTTPStatus.SERVICE_UNAVAILABLE)
            return
        self.send_response(HTTPStatus.OK)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(report)))
        self.end_headers()
        self.wfile.write(report)

    def log_request(self, code: int | str = "-", size: int | str = "-") -> None:
        """Log nothing: each gateway asks every few seconds."""


def main() -> None:
    database = load_database()
    with ReportServer(database.hosts[database.name].strip("[]"), PORT, collect_report) as server:
        server.serve_forever()


if __name__ == "__main__":
    main()
