"""The fixtures that `tests/engine` and `tests/hostile` have in common; each folder gets its own runner."""

from __future__ import annotations

import os
import subprocess
import zipfile
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import pytest

from cluster.java.jdk.find import find
from tests.hostile.rest import find_changes, more_than_rest, read_host
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.private_runner import Runner, start_private_runner

HELLO = 'public class Hello { public String run() { return "hello"; } }'


SCOPE = ("systemd-run", "--scope", "--quiet", "--property=Delegate=cpu memory pids", "--")
"""Command that executes the node in a control group of its own, which the node may divide."""


@pytest.fixture(scope="session", autouse=True)
def plain_java_on_path() -> Iterator[None]:
    """The `javac` and `java` that results are compared with are those of the JDK under test."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("PATH", str(find("").home / "bin"), prepend=os.pathsep)
        yield


WORDS = {
    "lib/Speaker.java": "package lib; public interface Speaker { String say(); }",
    "lib/Words.java": """package lib; public class Words implements Speaker {
        public String say() {
            try (var in = Words.class.getResourceAsStream("words.txt")) {
                return new String(in.readAllBytes());
            } catch (java.io.IOException e) {
                throw new IllegalStateException("of the library", e);
            }
        }
        public static void fail(Object of) { throw new IllegalArgumentException("no " + of); }
    }""",
}


@pytest.fixture(scope="session")
def words_jar(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The jar of the library `words`, which the runner offers beside what the host's packages provide."""
    base = tmp_path_factory.mktemp("words")
    for name, text in WORDS.items():
        (base / name).parent.mkdir(exist_ok=True)
        (base / name).write_text(text)
    subprocess.run([find("").javac, "-J-XX:TieredStopAtLevel=1", *WORDS], cwd=base, check=True)
    manifest = b"Manifest-Version: 1.0\nImplementation-Version: 7\nClass-Path: others.jar\n\n"
    members = {
        "META-INF/MANIFEST.MF": manifest,
        "META-INF/services/lib.Speaker": b"lib.Words\n",
        "lib/words.txt": b"from the jar",
    }
    members |= {f"lib/{path.name}": path.read_bytes() for path in sorted(base.glob("lib/*.class"))}
    jar = base / "words.jar"
    with zipfile.ZipFile(jar, "w") as archive:
        for name, content in members.items():
            # A `ZipInfo` has a fixed date. With equal bytes, a runner can reuse its prepared JDK.
            archive.writestr(zipfile.ZipInfo(name), content)
    return jar


@pytest.fixture(scope="session")
def node(request: pytest.FixtureRequest) -> Iterator[Runner]:
    """A process with a `JavaRunner` of one slot."""
    JavaDriver.stretch = JavaDriver.patience = request.config.getoption("--stretch", 1.0)
    required = ["namespaces"]
    if request.config.getoption("--delegated", False):
        JavaDriver.prefix = SCOPE
        required += ["seccomp", "cgroup2"]
    caps = {"wall_s": 60.0, "cpu_s": 5.0, "compile_s": 30.0}
    caps = {name: seconds * JavaDriver.stretch for name, seconds in caps.items()}
    if request.config.option.markexpr == "quick":
        # Its main paths run no unit test, and JUnit's archives take longer than all of them.
        libraries = {"junit4": [], "junit5": [], "junit-vintage": []}
    else:
        libraries = {"words": [str(request.getfixturevalue("words_jar"))]}
    with start_private_runner(libraries, slots=1, caps=caps, sandbox={"require": required}) as runner:
        yield runner


@contextmanager
def check_no_trace(node: Runner) -> Iterator[None]:
    """Check after the block that the runner runs another program, and that the host is unchanged."""
    before = read_host(node.pid, node.directory)
    yield
    assert node.run(HELLO).value == b"hello"
    assert more_than_rest(node) == Counter()
    changes = find_changes(before, read_host(node.pid, node.directory))
    lines = [f"{part}: {line}" for part in changes for line in changes[part]]
    if lines:
        pytest.fail("the host has changed:\n" + "\n".join(lines))
