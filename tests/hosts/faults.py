"""Checks for hosts of the replicated layout that are half broken, or have run for months.

Each test causes one fault under load. Nothing acknowledged may be lost, `status` must name the host in words
that incidents.md explains, and the service must be back soon after the cause has ended.
"""

from __future__ import annotations

import os
import re
import time
from collections.abc import Callable

from click.testing import CliRunner

from cluster.cli import main
from tests.hosts import promised_times
from tests.hosts.fleet import ROOT, Fleet, eventually
from tests.hosts.traffic import GIVE_UP_S, PORT, Address

LIMIT_S = 30
"""For `status` to name a fault, and for the service to return after its end."""
FAILOVER_S = 45
"""For the service to return while the fault lasts: Patroni's lease alone takes 20 s."""
INCIDENTS = (ROOT / "docs/operate/incidents.md").read_text()
DROP = """nft -f - <<'END'
table inet cut {{
  chain input {{ type filter hook input priority -10; {0} drop; }}
  chain output {{ type filter hook output priority -10; {0} drop; }}
}}
END"""


class Stopwatch:
    """Checks how long after its creation things happen, and prints each time with the load average."""

    def __init__(self, event: str) -> None:
        self._event = event
        self._since = time.monotonic()

    def expect(self, what: str, step: Callable[[], object], limit_s: float = LIMIT_S) -> None:
        step()
        seconds = time.monotonic() - self._since
        print(f"{self._event}: {what} after {seconds:.1f} s (load {os.getloadavg()[0]:.0f})")
        promised_times.check(f"{self._event}: {what}", seconds, limit_s)

    def expect_status(self, fleet: Fleet, pattern: str, gateway: str = "") -> None:
        def is_shown() -> object:
            return re.search(pattern, read_status(fleet, gateway), re.MULTILINE)

        self.expect(f"status has /{pattern}/", lambda: eventually(is_shown, pattern, GIVE_UP_S))

    def expect_database_fault(self, fleet: Fleet, host: str, cause: str) -> None:
        assert f"| `{cause}` |" in INCIDENTS.partition("## A host of the database has a fault")[2]
        self.expect_status(fleet, f"^database host {host}: {cause}: ")


def read_status(fleet: Fleet, gateway: str = "") -> str:
    url = f"http://{fleet.address(gateway or fleet.group('gateways')[0])}:{PORT}"
    return CliRunner().invoke(main, ["status", "--gateway", url]).output


def expect_recovery(fleet: Fleet, address: Address, event: str) -> None:
    """Call this when the cause of a fault has ended."""
    Stopwatch(event).expect("a stored job has run", address.run_stored_job)
    for gateway in fleet.group("gateways"):
        eventually(lambda gateway=gateway: "\nhealthy: " in read_status(fleet, gateway), "status is healthy")
