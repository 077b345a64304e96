"""A compiler's process without a node, for tests of what it makes of sources."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from cluster.config import JavaSettings
from cluster.java.host import libraries
from cluster.java.jdk import find, harness
from cluster.java.vm.flags import compiler_flags
from cluster.java.vm.protocol import CompilerResponse, decode_response, encode_request
from cluster.limits import MIB
from cluster.wire.jobs import Options, Source

Ask = Callable[[Sequence[Source], Options], CompilerResponse]


@contextmanager
def compiler(directory: Path) -> Iterator[Ask]:
    """Start a compiler that keeps its harness in a directory."""
    kit = next(iter(find.in_order(JavaSettings())[:1]))
    jar, found = harness.build(kit, directory), libraries.prepare({}, directory)
    argv = [str(kit.home / "bin" / "java"), *compiler_flags(512 * MIB), f"-D{harness.LIBRARIES}={found.path}"]
    with subprocess.Popen(
        [*argv, "-cp", str(jar.path), harness.COMPILER],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env={"PATH": os.environ["PATH"]},
        cwd=directory,
    ) as jvm:
        assert jvm.stdin is not None
        assert jvm.stdout is not None
        requests, answers = jvm.stdin, jvm.stdout

        def ask(sources: Sequence[Source], options: Options) -> CompilerResponse:
            requests.write(encode_request(1, sources, options))
            requests.flush()
            return decode_response(answers.read(int.from_bytes(answers.read(4), "big")))

        yield ask
        jvm.kill()
    found.release()
    jar.release()
