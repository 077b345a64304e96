"""A traced unit test through a real cluster, as a stored job."""

from __future__ import annotations

import json
from urllib.request import Request, urlopen

import pytest

from cluster.java.host.libraries import install_advice
from tests.support.waiting import eventually

TEST = """import org.junit.jupiter.api.*; class SumTest { @Test void adds() {
    int sum = 0;
    for (int i = 0; i < 100; i++) sum += i;
    Assertions.assertEquals(1, sum); } }"""
PATIENCE_S = 240


def fetch(url, document=None):
    body = None if document is None else json.dumps(document).encode()
    with urlopen(Request(url, body, {"Content-Type": "application/json"}), timeout=PATIENCE_S) as response:
        return json.load(response)


def test_stored_job_returns_the_last_steps_of_a_unit_test_without_points(shared):
    if advice := install_advice():
        pytest.skip(advice)
    jobs = f"http://127.0.0.1:{shared.http_port}/v1/jobs"
    trace = {"test": "SumTest.adds", "keep": "last", "steps": 2}
    job = fetch(jobs, {"files": {"SumTest.java": TEST}, "unit_tests": True, "trace": trace})
    url = f"{jobs}/{job['job']}"
    eventually(lambda: fetch(url)["status"] != "pending", "the job has ended", PATIENCE_S)
    job = fetch(url)
    assert job["status"] == "finished", job
    steps = job["result"]["trace"]["steps"]
    assert [step["event"] for step in steps] == ["line", "exception"]
    assert steps[0]["frames"][0]["variables"]["sum"] == "4950"
    assert job["result"]["verdict"] == "tests_failed"
    assert "points" not in job["result"]
