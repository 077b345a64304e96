"""A PostgreSQL server of the tests' own, on a Unix socket in a directory of its own."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import attrs
import pytest

USER = "daemon"
"""The user that runs the server where the tests run as root, which PostgreSQL refuses. Files of `nobody`
would look as if a program had left them."""

SETTINGS = ("listen_addresses=", "fsync=off", "max_connections=20", "shared_buffers=16MB")

INITDB = ("--no-sync", "--encoding=UTF8", "--locale=C")


def binaries() -> Path | None:
    """The folder of the newest server that is installed; None if there is none."""
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: int(path.parts[4]))
    on_path = shutil.which("initdb")
    return found[-1].parent if found else Path(on_path).resolve().parent if on_path else None


@attrs.define
class Server:
    """A running server; `address` is that of its one database."""

    programs: Path
    folder: Path
    process: subprocess.Popen[bytes] | None = None

    @property
    def address(self) -> str:
        return f"host={self.folder} port=5432 dbname=postgres user=jobs"

    def start(self) -> None:
        """Start, and wait until it answers."""
        arguments = [str(self.programs / "postgres"), "-D", str(self.folder / "data"), "-k", str(self.folder)]
        settings = [word for setting in SETTINGS for word in ("-c", setting)]
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(
                [*arguments, *settings], stderr=log, **_ordinary_user(self.folder)
            )
        ready = [
            str(self.programs / "pg_isready"),
            "-q",
            "-h",
            str(self.folder),
            "-p",
            "5432",
            "-U",
            "jobs",
            "-d",
            "postgres",
            "-t",
            "10",
        ]
        while subprocess.run(ready, check=False).returncode:
            assert self.process.poll() is None, (self.folder / "log").read_text()

    def run(self, program: str, *arguments: str | Path) -> None:
        """Run one of PostgreSQL's client programs on the database."""
        subprocess.run([self.programs / program, "-d", self.address, *arguments], check=True)

    def stop(self) -> None:
        """Stop at once: the server ends its connections, as if it had crashed."""
        if self.process is not None:
            self.process.send_signal(3)  # SIGQUIT
            self.process.wait(30)
            self.process = None


@contextmanager
def running() -> Iterator[Server]:
    """A server until the end of the `with` statement."""
    programs = binaries()
    assert programs is not None
    folder = Path(tempfile.mkdtemp(prefix="postgres-"))
    if os.getuid() == 0:
        shutil.chown(folder, USER)
    server = Server(programs, folder)
    try:
        subprocess.run(
            [str(programs / "initdb"), "-D", str(folder / "data"), "-U", "jobs", "-A", "trust", *INITDB],
            check=True,
            stdout=subprocess.DEVNULL,
            **_ordinary_user(folder),
        )
        server.start()
        yield server
    finally:
        server.stop()
        shutil.rmtree(folder)


def _ordinary_user(folder: Path) -> dict[str, object]:
    who = {"user": USER, "group": "nogroup", "extra_groups": []} if os.getuid() == 0 else {}
    return {"cwd": folder, "env": {"PATH": os.environ["PATH"], "HOME": str(folder), "LC_ALL": "C"}, **who}


REQUIRED = "JAVACLUSTER_POSTGRES"
"""Where this is set, as in continuous integration, the tests fail instead of being skipped."""

needed = pytest.mark.skipif(
    binaries() is None and not os.environ.get(REQUIRED), reason="no PostgreSQL server is installed"
)
