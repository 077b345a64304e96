"""The same program as a request to each drop-in interface."""

from __future__ import annotations

import json

from cluster.wire.jobs import Compilation, JobResult, Run, Verdict

SOURCE = "package p; class First {} public class Answer {} class prog {}"
MIXED = Run(Verdict.OK, stdout=b"1\n3\n", stderr=b"2\n", exit_code=0, interleaving=(2, 2, 2))
RAN = JobResult(Verdict.OK, compilation=Compilation(), runs=(MIXED,))


def judge0(**fields):
    return "/submissions?wait=true", {"language_id": 62, "source_code": SOURCE, **fields}


def piston(**fields):
    return "/api/v2/execute", {"language": "java", "version": "*", "files": [{"content": SOURCE}], **fields}


def jobe(**fields):
    return "/jobe/index.php/restapi/runs", {
        "run_spec": {"language_id": "java", "sourcecode": SOURCE, **fields}
    }


def fusion(**fields):
    return "/run_code", {"language": "java", "code": SOURCE, **fields}


def exchange(gateway, request, outcome=RAN, **cache):
    path, body = request
    headers = {"Content-Type": "application/json"}
    sent = gateway.send("POST", path, data=json.dumps(body).encode(), headers=headers)
    program = gateway.arrived().program
    gateway.answer(outcome, **cache)
    response, text = gateway.result(sent)
    return program, response, json.loads(text)
