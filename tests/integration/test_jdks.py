"""A worker with two JDKs: each program runs on the one that it asks for.

The second JDK has another release than the one on the PATH. It is in `/usr/lib/jvm`, or in a directory that
the variable `JDK_HOMES` names.
"""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from cluster.java.jdk.find import Jdk
from cluster.limits import MIB
from cluster.wire.jobs import JobResult, Options, Program, Source, Verdict
from cluster.wire.runtimes import feature_release
from tests.support.engine.further_jdk import PATIENCE_S, further_jdk
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.runner_process import ANSWER_S
from tests.support.waiting import eventually

VERSION = "class V { public static void main(String[] a) { System.out.print(Runtime.version().feature()); } }"
DEEP = """
class D {
    static int depth(int more) { return more == 0 ? 0 : 1 + depth(more - 1); }
    public static void main(String[] a) { System.out.print(depth(1_000_000)); }
}
"""


@pytest.fixture(scope="module")
def other() -> Jdk:
    jdk = further_jdk()
    if jdk is None:
        pytest.skip("there is only one JDK here")
    return jdk


@pytest.fixture(scope="module")
def node(other: Jdk, tmp_path_factory: pytest.TempPathFactory) -> Iterator[JavaDriver]:
    """A runner that has prepared both."""
    java = {"homes": [str(other.home)]}
    driver = JavaDriver(
        tmp_path_factory.mktemp("state"), slots=2, java=java, caps={"memory_bytes": 512 * MIB}
    )
    assert driver.start.started, driver.start.text
    release = feature_release(other.version)
    eventually(
        lambda: run(driver, VERSION, java=release) is not None,
        "the second JDK is offered",
        PATIENCE_S,
        pause_s=0.5,
    )
    yield driver
    assert driver.stop() == 0


def run(driver: JavaDriver, text: str, **options: object) -> JobResult | None:
    """Run a program; None: this worker can't run it."""
    driver.submit(Program((Source("", text),), options=Options(**options)))
    return driver.read(ANSWER_S).outcome


def test_each_program_runs_on_the_jdk_that_it_asks_for(node: JavaDriver, other: Jdk) -> None:
    usual = node.start.version
    for java, version in ((0, usual), (feature_release(other.version), other.version), (0, usual)):
        outcome = run(node, VERSION, java=java)
        assert outcome is not None
        assert outcome.compilation is not None
        assert outcome.runs[0].stdout.decode() == str(feature_release(version))
        assert outcome.compilation.java == version
    assert run(node, VERSION, java=11) is None, "another worker may have it"


def test_a_program_is_as_deep_as_its_stack(node: JavaDriver, other: Jdk) -> None:
    for java in (0, feature_release(other.version)):
        deep = run(node, DEEP, java=java, stack_bytes=512 * MIB)
        assert deep is not None
        assert (deep.verdict, deep.runs[0].stdout) == (Verdict.OK, b"1000000")
        flat = run(node, DEEP, java=java, stack_bytes=1)
        assert flat is not None
        assert (flat.verdict, flat.message) == (Verdict.RUNTIME_ERROR, "java.lang.StackOverflowError")


def test_preview_features_run_where_they_are_asked_for(node: JavaDriver) -> None:
    outcome = run(node, VERSION, preview=True)
    assert outcome is not None
    assert outcome.verdict is Verdict.OK
