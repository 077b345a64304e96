"""The folder that `javacluster mcp` was given: its projects and its jars."""

from __future__ import annotations

import asyncio
import os
import subprocess
import sys
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

from cluster.api.jars import JAR_ENDING
from cluster.api.schemas import DataAsked
from cluster.cli.class_path import build_class_path
from cluster.cli.testing.command import EXIT_FAILED
from cluster.client.calls import upload_jars
from cluster.client.cli_requests import send_to
from cluster.client.encoding import build_headers
from cluster.client.jars import LocalJar, hash_jars
from cluster.errors import JobError
from cluster.gateway.mcp.answers import ProjectAnswer, format_project_result
from cluster.gateway.mcp.arguments import TestProject
from cluster.limits import MIB
from cluster.projects.boundary import is_inside


class LocalFolder:
    """Gives an assistant the projects and jars in one folder, and no other file."""

    def __init__(self, folder: Path, address: str, token: str) -> None:
        self.path = folder.resolve()
        self._address = address
        self._token = token

    async def upload_jars(self, names: Sequence[str]) -> dict[str, DataAsked]:
        """Upload jars, given as paths or Maven coordinates; return them as a request names them."""
        return await asyncio.to_thread(self._upload, *self._sort_jars(names))

    def _upload(self, paths: Sequence[Path], coordinates: Sequence[str]) -> dict[str, DataAsked]:
        local: dict[str, LocalJar] = {}
        jars = hash_jars(build_class_path(paths, coordinates, (), ()), local)
        send_to(self._address, upload_jars(local, build_headers(self._token)))
        return jars

    async def test_project(self, arguments: TestProject) -> ProjectAnswer:
        """Run `javacluster test` as a process, so that cancelling the call cancels its job."""
        # With -P, Python imports no module from the working directory, which may be the project.
        command = (sys.executable, "-P", "-m", "cluster.cli", "test", *self._list_options(arguments))
        process = await asyncio.create_subprocess_exec(
            *command,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            env={**os.environ, "PYTHONIOENCODING": "utf-8", "PYTHONUNBUFFERED": "1"},
        )
        try:
            output, _errors = await process.communicate()
        finally:
            with suppress(ProcessLookupError):
                process.kill()
        report = output.decode(errors="replace").replace(f"{self.path}{os.sep}", "")
        answer = format_project_result(report, has_passed=process.returncode == 0)
        if process.returncode not in {0, EXIT_FAILED}:
            raise JobError(answer.report.removeprefix("Error: "))
        return answer

    def _list_options(self, arguments: TestProject) -> list[str]:
        paths, coordinates = self._sort_jars(arguments.jars)
        options = [f"--gateway={self._address}", f"--within={self.path}"]
        options += [f"--tests={pattern}" for pattern in arguments.only]
        options += [f"--jar={path}" for path in paths]
        options += [f"--dependency={coordinate}" for coordinate in coordinates]
        if arguments.compile_only:
            options.append("--compile-only")
        if arguments.java:
            options.append(f"--java={arguments.java}")
        if arguments.time_s:
            options += [f"--limit={name}={arguments.time_s}" for name in ("wall_s", "cpu_s")]
        if arguments.memory_mib:
            options.append(f"--limit=memory_bytes={int(arguments.memory_mib * MIB)}")
        if any("\0" in option for option in options):
            raise JobError("an argument has the character NUL: remove it")
        return [*options, str(self._locate(arguments.path))]

    def _sort_jars(self, names: Sequence[str]) -> tuple[list[Path], list[str]]:
        """Return the paths and the Maven coordinates among the names of jars."""
        paths = [self._locate(name) for name in names if name.endswith(JAR_ENDING)]
        return paths, [name for name in names if not name.endswith(JAR_ENDING)]

    def _locate(self, name: str) -> Path:
        """Return an existing path in the folder. The error does not reveal whether one outside exists."""
        path = self.path / name
        if "\0" in name or not is_inside(path, self.path):
            raise JobError(f"{name[:200]!r} is outside {self.path}, the only folder that may be read")
        if not os.path.exists(path):
            raise JobError(f"{name[:200]!r} does not exist in {self.path}")
        return path.resolve()
