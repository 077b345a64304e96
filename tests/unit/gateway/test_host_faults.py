"""Each interface reports a job that its hosts have failed as the cluster's fault, with the cause."""

import json

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.jobe.routes import BASE as JOBE
from cluster.gateway.compat.piston.routes import BASE as PISTON
from cluster.gateway.compat.routes import INTERFACES
from cluster.gateway.compat.sandboxfusion.routes import TRIES_MAX
from cluster.gateway.sharding.shards import merge_outcomes
from cluster.wire.jobs import (
    Compilation,
    HostFault,
    Input,
    JobResult,
    Program,
    Run,
    Verdict,
    build_host_fault,
    has_deterministic_verdict,
)
from tests.support.drop_in import jobe, judge0, piston, sandboxfusion
from tests.support.gateway.fake_gateway import JOB, Gateway, a_view

MESSAGE = "the worker's host is overloaded"
STARVED = build_host_fault(HostFault.STARVED, MESSAGE)
JSON = {"Content-Type": "application/json"}
SOURCE = json.dumps({"source": "class A {}"}).encode()


@pytest.fixture
def gateway():
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=tuple(INTERFACES))))
    gateway.view = a_view(nodes=tuple(attrs.evolve(node, java="17.0.15") for node in gateway.view.nodes))
    return gateway


def starve(gateway, path, body):
    sent = gateway.send("POST", path, data=body, headers=JSON)
    gateway.answer(STARVED)
    response, text = gateway.result(sent)
    return response.code, json.loads(text)


def test_no_cache_may_keep_a_host_fault():
    assert not has_deterministic_verdict(STARVED)


def test_v1_run_responds_with_a_problem_that_names_the_fault(gateway):
    status, problem = starve(gateway, "/v1/run", SOURCE)
    assert status == 502
    assert problem["verdict"] == "internal_error"
    assert problem["host_fault"] == "starved"
    assert problem["detail"] == MESSAGE


def test_a_stored_job_keeps_the_fault(gateway):
    gateway.fetch("POST", "/v1/jobs", data=SOURCE, headers=JSON)
    gateway.clock.advance(0)
    gateway.answer(STARVED)
    gateway.clock.advance(1)
    job = json.loads(gateway.fetch("GET", f"/v1/jobs/{JOB}")[1])
    assert job["status"] == "failed"
    assert job["problem"]["host_fault"] == "starved"


def test_a_starved_shard_decides_the_whole_job_whatever_the_others_did():
    program = Program((), inputs=(Input(("a",)), Input(("b",)), Input(("c",))))
    wrong = JobResult(Verdict.WRONG_ANSWER, compilation=Compilation(), runs=(Run(Verdict.WRONG_ANSWER),))
    shards = [(range(1), wrong), (range(1, 2), JobResult(Verdict.WORKER_LOST)), (range(2, 3), STARVED)]
    whole = merge_outcomes(program, shards)
    assert whole.verdict is Verdict.INTERNAL_ERROR
    assert whole.host_fault == HostFault.STARVED
    assert whole.message == MESSAGE


def test_jobe_reports_an_overloaded_server(gateway):
    _status, result = starve(gateway, f"{JOBE}/runs", jobe.spec())
    assert result["outcome"] == 21
    assert result["stderr"] == MESSAGE


def test_piston_responds_with_an_error_and_no_run(gateway):
    status, document = starve(gateway, f"{PISTON}/execute", piston.body())
    assert status == 502
    assert document == {"message": MESSAGE}


def test_judge0_reports_an_internal_error(gateway):
    judge0.create(gateway)
    gateway.answer(STARVED)
    assert judge0.told(gateway)["status"]["description"] == "Internal Error"


def test_sandboxfusion_retries_and_then_reports_an_error_of_the_sandbox(gateway):
    sent = sandboxfusion.send(gateway)
    for _each in range(TRIES_MAX):
        gateway.answer(STARVED)
    status, answer = sandboxfusion.told(gateway, sent)
    assert status == 504
    assert answer["status"] == "SandboxError"
    assert answer["message"] == MESSAGE
