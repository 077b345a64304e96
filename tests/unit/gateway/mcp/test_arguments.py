"""The arguments of the MCP tools become a request."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from cluster.api.requests import encode_fields
from cluster.api.schemas import (
    RunRequest,
)
from cluster.errors import JobError
from cluster.gateway.mcp.arguments import RunJava, RunJUnit, plain, read
from cluster.limits import MIB

SOURCE = "class Main {\n  static int f(int n) {\n    return 1 / n;\n  }\n}\n"


def test_arguments_become_a_request() -> None:
    asked = read(
        {"source": SOURCE, "stdin": "1", "args": ["a"], "java": "21", "time_s": 3, "memory_mib": 64}, RunJava
    )
    request = encode_fields(asked.request())
    msgspec.convert(request, RunRequest)
    assert request == {
        "source": SOURCE,
        "stdin": "1",
        "args": ["a"],
        "java": {"assertions": True, "version": 21},
        "limits": {"wall_s": 3, "cpu_s": 3, "memory_bytes": 64 * MIB},
    }


def test_tests_have_files_of_their_own_or_are_the_program() -> None:
    apart = read({"files": {"A.java": "a"}, "test_files": {"ATest.java": "t"}}, RunJUnit)
    assert encode_fields(apart.request())["unit_tests"] == {
        "files": {"ATest.java": "t"},
        "protected": True,
        "strict": True,
    }
    together = {"A.java": "a", "ATest.java": "t"}
    for given in ({"files": together}, {"files": {"a.txt": "x"}, "test_files": together}):
        request = encode_fields(read(given, RunJUnit).request())
        msgspec.convert(request, RunRequest)
        assert request["unit_tests"] is True
        assert together.items() <= request["files"].items()


@pytest.mark.parametrize(
    ("kind", "arguments", "told"),
    [
        (RunJava, {"code": "x"}, "there is no argument `code`: use `source`"),
        (RunJava, {"timeout": 5}, "use `time_s`"),
        (RunJava, {"sorce": "x"}, "use `source`"),
        (RunJava, {"colour": 5}, "only args, compile_only, display, files, jars, java, main_class"),
        (RunJUnit, {"tests": {}}, "use `test_files`"),
        (RunJava, {"files": "class A {}"}, 'files: must be an object, not text: {"Main.java"'),
        (RunJava, {"files": {"A.java": {"content": "x"}}}, "each file is given as its text"),
        (RunJava, {"source": "x", "args": "a b"}, 'args: must be a list, not text: ["one", "two"]'),
        (RunJava, {"source": "x", "memory_mib": 1}, "memory_mib: must be at least 32"),
        (RunJava, {"source": "x", "memory_mib": 1e308}, "memory_mib: must be at most 1000000"),
        (RunJava, {"source": "x", "time_s": float("inf")}, "time_s: must be at most 1000000"),
        (RunJUnit, {"source": "x"}, "there is no argument `source`: put the program into `files` as"),
        (RunJUnit, {}, "there is no program: put the program into `files`"),
    ],
)
def test_a_wrong_argument_is_named_with_the_remedy(kind: Any, arguments: Any, told: str) -> None:
    with pytest.raises(JobError) as caught:
        read(arguments, kind)
    assert told in str(caught.value)


@pytest.mark.parametrize("arguments", [{}, {"files": {"a.txt": "x"}}])
def test_a_call_without_a_program_says_where_to_put_one(arguments: Any) -> None:
    with pytest.raises(JobError, match="put it into `source`"):
        read(arguments, RunJava).request()


def test_source_and_further_sources_make_one_program() -> None:
    both = {"source": "x", "files": {"B.java": "y"}}
    assert encode_fields(read(both, RunJava).request()).items() >= both.items()


def test_werror_and_properties_reach_the_request() -> None:
    java = encode_fields(read({"source": "x", "werror": True, "properties": {"a": "b"}}, RunJava).request())[
        "java"
    ]
    assert java == {"assertions": True, "werror": True, "lint": ["all"], "properties": {"a": "b"}}


def test_refusals_of_a_gateway_name_the_tools_arguments() -> None:
    high = f"{5000 * MIB} is more than this gateway allows ({512 * MIB})"
    assert (
        plain(f"$.limits.memory_bytes: {high}") == "memory_mib: 5000 is more than this gateway allows (512)"
    )
    assert plain("$.limits.wall_s: 500 is more") == "time_s: 500 is more"
    assert plain('$.files["a b.java"]: no') == 'files["a b.java"]: no'
    assert plain("no worker has Java 99; available: 17") == "no worker has Java 99; available: 17"


def test_protection_needs_separate_tests() -> None:
    files, tests = {"Sum.java": "a"}, {"SumTest.java": "b"}
    request = encode_fields(
        read({"files": files, "test_files": tests, "protected": False}, RunJUnit).request()
    )
    assert request["unit_tests"] == {"files": tests, "protected": False}
    for arguments in ({"files": files | tests}, {"files": {"data": ""}, "test_files": tests}):
        with pytest.raises(JobError, match="separate from the program"):
            read({**arguments, "protected": True}, RunJUnit).request()
