"""Takes a table out of the host's `nftables.conf`, where releases up to 0.9.0 included it.

That file loads as one transaction, so a fault in the table cost the host all its rules.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

HOST_UNIT = "nftables.service"
HOST_RULES = Path("/etc/nftables.conf")
FORMER_DIRECTORY = Path("/etc/nftables.d")
FORMER_TEXT = "# The rules are in /etc/javacluster-firewall now. Delete this file once nothing includes it.\n"
"""The file stays, because a restored copy of the host's rules would fail to load without it."""
EMPTY_CHAIN = r"chain \w+ \{ type filter hook \w+ priority (filter|0); (policy accept; )?\} "
NO_RULES = re.compile(rf"(flush ruleset )?(table inet filter \{{ ({EMPTY_CHAIN})*\}} )?")
"""The configuration of the distributions' packages, with one space after each word."""


def has_rules(configuration: str) -> bool:
    """Whether an `nftables.conf` has anything but empty chains that accept all packets."""
    words = re.sub(r"(?m)^\s*#.*", "", configuration).split()
    return not NO_RULES.fullmatch("".join(f"{word} " for word in words))


def leave_host_rules(table: Any, own_drop_in: Path) -> None:
    """Remove the line that includes this `firewall_table.Table`, and empty the included file."""
    former = FORMER_DIRECTORY / table.path.name
    lines = table.read(HOST_RULES).splitlines(keepends=True)
    remaining = [line for line in lines if line.strip() != f'include "{former}"']
    if remaining != lines:
        if not has_rules("".join(remaining)):
            _disable_host_unit(table, own_drop_in)  # first, so that the next run completes an interrupted one
        table.write(HOST_RULES.resolve(), "".join(remaining))
    if former.exists():
        table.write(former, FORMER_TEXT)


def _disable_host_unit(table: Any, own_drop_in: Path) -> None:
    """Disable the unit that the earlier release has enabled, unless it may load another file."""
    definitions = table.read_property(HOST_UNIT, "FragmentPath").split()
    definitions += table.read_property(HOST_UNIT, "DropInPaths").split()
    own = [path for path in map(Path, definitions) if path.is_relative_to("/etc") and path != own_drop_in]
    if any(HOST_UNIT in str(path) for path in own):
        return
    table.run("systemctl", "disable", HOST_UNIT)
    if table.read_property(HOST_UNIT, "ActiveState") == "active":
        table.module.warn(
            f"{HOST_UNIT} is disabled now, but stays active until the next boot: its stop would delete "
            "all rules of the host. So would an update of the package nftables, so reboot before that"
        )
