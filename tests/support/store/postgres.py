"""PostgreSQL servers and PgBouncer for tests, each on a Unix socket in its own directory."""

from __future__ import annotations

import os
import shlex
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import attrs
import pytest

USER = "daemon"
"""The user that runs the server where the tests run as root, which PostgreSQL refuses. Files of `nobody`
would look as if a program had left them."""

SETTINGS = ("listen_addresses=", "fsync=off", "max_connections=40", "shared_buffers=16MB")

PGBOUNCER = shutil.which("pgbouncer") or shutil.which("pgbouncer", path="/usr/sbin")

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

    def start(self, *more: str, port: int = 5432) -> None:
        """Start, with more settings, and wait until it answers."""
        arguments = [str(self.programs / "postgres"), "-D", str(self.folder / "data"), "-k", str(self.folder)]
        settings = [word for setting in (*SETTINGS, *more, f"port={port}") for word in ("-c", setting)]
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
            str(port),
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

    @contextmanager
    def commands(self) -> Iterator[tuple[str, str]]:
        """The commands that stop the server as in a crash, and start it, for another process to run."""
        user = ("runuser", "-u", USER, "--") if os.getuid() == 0 else ()
        control = ["env", "-C", str(self.folder), *user, str(self.programs / "pg_ctl"), "-D", "data"]
        options = " ".join((f"-k {self.folder}", *(f"-c {setting}" for setting in SETTINGS)))
        stop, start = (
            [*control, "-m", "immediate", "stop"],
            [*control, "-l", "pg_ctl.log", "-o", options, "start"],
        )
        self.stop()
        subprocess.run(start, check=True, stdout=subprocess.DEVNULL)
        try:
            yield shlex.join(stop), shlex.join(start)
        finally:
            subprocess.run(stop, check=False, stdout=subprocess.DEVNULL)

    def stop(self) -> None:
        """Stop at once: the server ends its connections, as if it had crashed."""
        if self.process is not None:
            self.process.send_signal(3)  # SIGQUIT
            self.process.wait(30)
            self.process = None


@contextmanager
def _temporary_folder() -> Iterator[Path]:
    with tempfile.TemporaryDirectory(prefix="postgres-") as folder:
        if os.getuid() == 0:
            shutil.chown(folder, USER)
        yield Path(folder)


@contextmanager
def running(primary: Server | None = None) -> Iterator[Server]:
    """A server until the end of the `with` statement; a streaming standby if `primary` is given."""
    programs = binaries()
    assert programs is not None
    with _temporary_folder() as folder:
        create = [programs / "initdb", "-U", "jobs", "-A", "trust", *INITDB]
        if primary is not None:
            create = [programs / "pg_basebackup", "-d", primary.address, "-R", "-c", "fast", "--no-sync"]
        subprocess.run(
            [*create, "-D", folder / "data"], check=True, stdout=subprocess.DEVNULL, **_ordinary_user(folder)
        )
        server = Server(programs, folder)
        try:
            server.start()
            yield server
        finally:
            server.stop()


@contextmanager
def pooled(server: Server) -> Iterator[str]:
    """The address of a PgBouncer in transaction mode, whose clients share one session of `server`."""
    assert PGBOUNCER is not None
    with _temporary_folder() as folder:
        (folder / "users").write_text('"jobs" ""\n')
        (folder / "ini").write_text(
            f"[databases]\npostgres = {server.address}\n"
            f"[pgbouncer]\nunix_socket_dir = {folder}\nlisten_port = 5432\n"
            "auth_type = trust\nauth_file = users\npool_mode = transaction\ndefault_pool_size = 1\n"
        )
        for path in folder.iterdir():
            path.chmod(0o644)
        with subprocess.Popen([PGBOUNCER, "-q", "ini"], **_ordinary_user(folder)) as process:
            try:
                while not _is_listening(folder / ".s.PGSQL.5432"):
                    assert process.poll() is None
                    time.sleep(0.01)
                yield server.address.replace(str(server.folder), str(folder))
            finally:
                process.kill()


def _is_listening(path: Path) -> bool:
    """Whether a Unix socket accepts connections. Its file exists earlier, from `bind` on."""
    with socket.socket(socket.AF_UNIX) as probe:
        return probe.connect_ex(str(path)) == 0


def _ordinary_user(folder: Path) -> dict[str, object]:
    who = {"user": USER, "group": "nogroup", "extra_groups": []} if os.getuid() == 0 else {}
    return {"cwd": folder, "env": {"PATH": os.environ["PATH"], "HOME": str(folder), "LC_ALL": "C"}, **who}


needed = pytest.mark.skipif(binaries() is None, reason="no PostgreSQL server is installed")
pooler_needed = pytest.mark.skipif(PGBOUNCER is None, reason="PgBouncer is not installed")
