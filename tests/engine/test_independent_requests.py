"""No name, message or class file of the compiler or the analyzer depends on another request (Q3).

The tests run with each installed JDK, and with those that the variable `JDK_HOMES` names.
"""

from __future__ import annotations

import subprocess
from collections.abc import Iterator
from contextlib import suppress
from importlib import resources
from pathlib import Path
from random import Random

import pytest

from cluster.errors import EnvironmentFault
from cluster.java.host import libraries
from cluster.java.jdk.compilation import HARNESS, QUICK, access
from cluster.java.jdk.find import Jdk, find
from cluster.wire.jobs import Program, Source
from cluster.wire.queries import Cursor, Query
from cluster.wire.runtimes import feature_release
from tests.support.engine.context_comparison import ContextComparison, Responses
from tests.support.engine.further_jdk import list_jdk_homes
from tests.support.programs.broken_requests import (
    COMMON_OPTIONS,
    NEIGHBOURS,
    TEXTS,
    make_request,
    make_requests,
)


def find_jdks() -> dict[int, Jdk]:
    jdks = []
    for home in (*list_jdk_homes(), ""):
        with suppress(EnvironmentFault):
            jdks.append(find(str(home)))
    return {feature_release(jdk.version): jdk for jdk in jdks}


JDKS = find_jdks()


@pytest.fixture(scope="module", params=sorted(JDKS))
def comparison(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[ContextComparison]:
    """Compile only these programs: the whole harness takes several times as long."""
    jdk = JDKS[request.param]
    classes = tmp_path_factory.mktemp("classes")
    harness = Path(str(resources.files("cluster.java") / "harness"))
    parts = ("compiler", "assist", "shared", "launcher")  # the checks of loops use the launcher's constants
    sources = [path for part in parts for path in harness.glob(f"{part}/*.java")]
    flags = [*(f"-J{flag}" for flag in QUICK), *access(HARNESS), "-encoding", "UTF-8"]
    subprocess.run([jdk.javac, *flags, "-d", classes, *sources], check=True)
    prepared = libraries.prepare({}, tmp_path_factory.mktemp("libraries"))
    yield ContextComparison(jdk.java, classes, prepared.path)
    prepared.release()


def complete_exam(method: str) -> Program:
    before = f"class Exam {{ static void {method}() {{ Exam."
    return Program((Source("", before + "\n} }"),), query=Query(Cursor(0, len(before))))


def assert_equal(compared: list[Responses]) -> None:
    for each in compared:
        assert each.reused == each.fresh, each.request


def test_a_request_gets_the_response_of_a_new_javac_after_its_neighbours(
    comparison: ContextComparison,
) -> None:
    random = Random(0)
    requests = [Program((Source("", text),), query=query) for text in NEIGHBOURS for query in (None, Query())]
    requests += [
        make_request(text, random.choice(COMMON_OPTIONS), random) for text in random.sample(TEXTS, 12)
    ]
    requests.append(Program((Source("module-info.java", "module java.sql {}"),)))
    compared = comparison.run([*requests, complete_exam("secret"), complete_exam("mine")])
    assert_equal(compared)
    assert "secret" in str(compared[-2].reused)
    assert "secret" not in str(compared[-1].reused)


@pytest.mark.lengthy
def test_thousands_of_broken_sources_get_the_responses_of_a_new_javac(comparison: ContextComparison) -> None:
    assert_equal(comparison.run(make_requests(TEXTS, 2000, Random(0))))
