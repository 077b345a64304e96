"""The operating systems on which commands work, and what consoles can show.

Nodes need Linux. The commands that only talk to a gateway also work on macOS and Windows.
"""

from __future__ import annotations

import io
import sys

from cluster.errors import EnvironmentFault

LINUX = frozenset({"linux"})
POSIX = frozenset({"linux", "darwin"})

_NAMES = {"linux": "Linux", "darwin": "macOS", "win32": "Windows"}
_ROUTES = {
    "darwin": ". A cluster runs in a Linux virtual machine, or with Docker Desktop and compose.yml",
    "win32": ". A cluster runs in WSL 2 (`wsl --install`), or with Docker Desktop and compose.yml",
}


def system() -> str:
    """Return Python's name of this operating system."""
    return sys.platform


def names_of(systems: frozenset[str]) -> str:
    """Return the display names of operating systems."""
    return " or ".join(_NAMES[name] for name in sorted(systems, reverse=True))


def require(systems: frozenset[str], what: str) -> None:
    """Check that this is one of the operating systems on which something works.

    Raises:
        EnvironmentFault: it is another one.
    """
    if system() not in systems:
        here = _NAMES.get(system(), system())
        raise EnvironmentFault(
            f"{what} needs {names_of(systems)}, and this is {here}: "
            "`run`, `test`, `grade`, `runtimes`, `mcp`, `publish`, `exercises`, `courses`, `status` and "
            "`logs` work here with --gateway URL, and `submit` with its link" + _ROUTES.get(system(), "")
        )


def make_printable() -> None:
    """Print characters that the console or file can't hold as escapes such as `\\u2026`, not as an error."""
    for stream in (sys.stdout, sys.stderr):
        if isinstance(stream, io.TextIOWrapper) and stream.errors == "strict":
            stream.reconfigure(errors="backslashreplace")
