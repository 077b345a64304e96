"""The JDK, the libraries and the options that a JSON request asks for."""

from __future__ import annotations

import json
from typing import Any

import pytest

from cluster.gateway.parsing.run_request import program_of, read_request
from cluster.gateway.problems import HttpProblem
from cluster.limits import HIGHEST, MIB, Limits
from cluster.wire.jobs import Options


def asked(**fields: Any) -> Options:
    body = json.dumps({"source": "class A {}"} | fields).encode()
    return program_of(read_request(body, "application/json", None), Limits(), HIGHEST, 1000).options


def refused(**fields: Any) -> tuple[str, str]:
    with pytest.raises(HttpProblem) as caught:
        asked(**fields)
    assert caught.value.status == 422
    return caught.value.path, caught.value.detail


def test_everything_that_may_be_asked_for() -> None:
    java = {
        "version": 21,
        "release": 17,
        "lint": ["all", "-serial", "all"],
        "parameters": True,
        "assertions": True,
    }
    options = asked(
        java=java, libraries=["JUnit5", "assertj", "junit5"], limits={"stack_bytes": 64 * MIB, "wall_s": 1}
    )
    assert options == Options(
        assertions=True,
        java=21,
        libraries=("assertj", "junit5"),
        release=17,
        lint=("all", "-serial"),
        parameters=True,
        stack_bytes=64 * MIB,
        checks_loops=True,
    )


@pytest.mark.parametrize(
    ("version", "release"),
    [
        *((21, 21), (21.0, 21), ("21", 21), ("21.0.5", 21), ("17.x", 17), ("17.0.*", 17), ("8", 8)),
        *(("1.8", 8), ("1.8.0_292", 8), ("1.8.0_292-b10", 8), ("21-ea", 21), ("21.0.5+11-LTS", 21)),
        ("17.0.15+6-Debian-1deb12u1", 17),
    ],
    ids=repr,
)
def test_a_version_is_taken_as_people_write_it(version: float | str, release: int) -> None:
    assert asked(java={"version": version}).java == release
    assert asked(java={"release": version}).release == release


@pytest.mark.parametrize(
    "version",
    ["", "17+", ">=17", "17-21", "17, 21", "latest", "v21", "x", "0", "1000", "\u0661\u0667", 1.8, 0, 1000],
    ids=repr,
)
def test_what_is_no_single_version_is_refused(version: float | str) -> None:
    assert refused(java={"version": version})[0] == "$.java.version"


def test_preview_features_are_those_of_the_jdk_itself() -> None:
    assert asked(java={"preview": True}) == Options(preview=True, checks_loops=True)
    of_release = Options(preview=True, release=21, java=21, checks_loops=True)
    assert asked(java={"preview": True, "release": 21}) == of_release
    assert asked(java={"preview": True, "release": 21, "version": 21}).java == 21
    path, text = refused(java={"preview": True, "release": 17, "version": 21})
    assert (path, "set it to 21" in text) == ("$.java.preview", True)


@pytest.mark.parametrize(
    ("fields", "path", "says"),
    [
        ({"java": {"version": 17, "release": 21}}, "$.java.release", "above the requested JDK"),
        ({"java": {"lint": ["uncheckd"]}}, "$.java.lint[0]", "`unchecked`"),
        ({"java": {"lint": ["-Xlint:@file"]}}, "$.java.lint[0]", "no warning"),
        ({"java": {"lint": "all"}}, "$.java.lint", '["all"]'),
        ({"java": 21}, "$.java", '{"version": 21}'),
        ({"java": {"version": True}}, "$.java.version", "a number or text"),
        ({"java": {"relase": 17}}, "$.java", "write `release`"),
        ({"version": 21}, "$", "write `java.version`"),
        ({"libraries": ["/tmp/a.jar"]}, "$.libraries[0]", "letters, digits"),
        ({"libraries": "junit5"}, "$.libraries", '["junit5"]'),
        ({"limits": {"stack_bytes": 600 * MIB}}, "$.limits.stack_bytes", "more than this gateway allows"),
        ({"limits": {"stack_bytes": 0}}, "$.limits.stack_bytes", "at least 1"),
    ],
)
def test_what_can_not_be_asked_for_is_refused_with_what_to_do(
    fields: dict[str, Any], path: str, says: str
) -> None:
    place, text = refused(**fields)
    assert place == path
    assert says in text
