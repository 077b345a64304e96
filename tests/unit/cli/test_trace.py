"""`javacluster run --trace`: what it sends and prints."""

from __future__ import annotations

import json

import msgspec
import pytest

from cluster.wire.traces import TraceCut
from tests.support.clients.cli import Gateway, invoke, set_response
from tests.support.tracing.traces import build_result, build_step


def run_traced(gateway, program, monkeypatch, *options, **fields):
    result = build_result(build_step(1), build_step(1, {"x": "1"}), stdout="out", **fields)
    set_response(monkeypatch, 200, msgspec.json.encode(result).decode())
    return invoke("run", "--gateway", gateway, *options, program)


@pytest.mark.parametrize(
    ("options", "trace"),
    [
        (["--trace"], {}),
        (["--trace-last", "--trace-steps", "20"], {"keep": "last", "steps": 20}),
        (["--trace-test", "PTest#adds"], {"test": "PTest.adds"}),
    ],
)
def test_each_trace_option_asks_for_a_trace(gateway, program, monkeypatch, options, trace):
    run_traced(gateway, program, monkeypatch, *options)
    request = json.loads(Gateway.asked[0][1])
    assert request["trace"] == trace
    assert request.get("unit_tests", False) == ("test" in trace)


def test_steps_and_what_they_lack_go_to_standard_error(gateway, program, monkeypatch):
    ran = run_traced(gateway, program, monkeypatch, "--trace", cut=(TraceCut.STEPS,), untraced_threads=("t",))
    assert ran.exit_code == 0
    assert ran.stdout == "out"
    assert "Main.java:1 public class P {} // x = 1" in " ".join(ran.stderr.split())
    assert "the recording ends after step 2: --trace-last shows the end" in ran.stderr
    assert "other threads were not traced: t" in ran.stderr


def test_missing_last_steps_are_reported(gateway, program, monkeypatch):
    ran = run_traced(gateway, program, monkeypatch, "--trace-last", cut=(TraceCut.STEPS,))
    assert "the last steps could not be recorded" in ran.stderr


def test_sources_with_only_tests_are_refused_with_the_option_for_a_test(gateway, program, monkeypatch):
    problem = {"title": "Unprocessable", "status": 422, "detail": "$.trace.test: no", "path": "$.trace.test"}
    set_response(monkeypatch, 422, json.dumps(problem))
    ran = invoke("run", "--gateway", gateway, "--trace", program)
    assert ran.exit_code == 65
    assert "name it with --trace-test" in ran.stderr
    assert "$.trace" not in ran.stderr


def test_protected_tests_are_not_sent_with_a_trace(gateway, program, tmp_path):
    tests = tmp_path / "PTest.java"
    tests.write_text("class PTest {}")
    ran = invoke(
        "run", "--gateway", gateway, "--trace-test", "PTest.adds", "--protected", str(tests), program
    )
    assert ran.exit_code == 2
    assert "without --protected" in ran.stderr
    assert not Gateway.asked
