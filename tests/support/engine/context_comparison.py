"""Compares the responses of javac's reused contexts with those of a new context for each request."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import attrs

from cluster.java.assist.analyzer import encode_query
from cluster.java.jdk import harness
from cluster.java.vm.flags import compiler_flags
from cluster.java.vm.protocol import ResponseBuffer, decode_response, encode_request
from cluster.limits import MIB
from cluster.wire.jobs import Program

_CHECKPOINT_ACCESS = "--add-exports=java.base/jdk.internal.misc=ALL-UNNAMED"
"""Without this flag there is no checkpoint, and each request gets a plain `JavaCompiler.getTask`."""


@attrs.frozen
class Responses:
    """The two responses to a request, with all messages and class files."""

    request: Program
    reused: object
    fresh: object


@attrs.frozen
class ContextComparison:
    """Runs the compiler and the analyzer of one JDK."""

    java: Path
    classes: Path
    libraries: Path

    def run(self, requests: Sequence[Program]) -> list[Responses]:
        """Return the responses. The new contexts get the requests in reverse, which exposes static state."""
        with ThreadPoolExecutor() as pool:
            reused = pool.submit(self._respond, requests, reuses=True)
            fresh = self._respond(requests[::-1], reuses=False)
        return list(map(Responses, requests, reused.result(), reversed(fresh)))

    def _respond(self, requests: Sequence[Program], *, reuses: bool) -> list[object]:
        programs = [encode_request(0, each.sources, each.options) for each in requests if not each.query]
        queries = [encode_query(each) for each in requests if each.query]
        compiled = self._exchange(harness.COMPILER, programs, reuses=reuses)
        _ready, *analyzed = self._exchange(harness.ANALYZER, queries, reuses=reuses)
        return [
            json.loads(analyzed.pop(0)) if each.query else decode_response(compiled.pop(0))
            for each in requests
        ]

    def _exchange(self, main_class: str, requests: Sequence[bytes], *, reuses: bool) -> list[bytes]:
        flags = [flag for flag in compiler_flags(512 * MIB) if reuses or flag != _CHECKPOINT_ACCESS]
        flags += ["-Xmn64m", "-Xms128m", f"-D{harness.LIBRARIES}={self.libraries}"]
        command = [str(self.java), *flags, "-cp", str(self.classes), main_class]
        done = subprocess.run(command, input=b"".join(requests), capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
        has_checkpoints = b"reads the JDK's classes again" not in done.stderr
        assert has_checkpoints == reuses, done.stderr
        return list(ResponseBuffer().feed(done.stdout))
