"""Responses name the Java release that a program needs, and a gateway reports a missing default JDK."""

import json

import pytest

from cluster.gateway.cluster_view import NodeView, describe_missing_default
from cluster.ids import Role, State, Status
from cluster.wire.jobs import Compilation, Outcome, Run, Verdict
from cluster.wire.runtimes import Offer
from tests.support.fake_gateway import a_view

TEXT = "Main.java:1: error: class, interface, enum, or record expected\nvoid main() {}\n^\n1 error\n"
FAILED = Outcome(Verdict.COMPILE_ERROR, "Code did not compile", Compilation(text=TEXT, java="17.0.9"))


@pytest.mark.parametrize(("jdks", "remedy"), [((), "install-jdk 25"), (("17.0.9", "25.0.1"), "--java 25")])
@pytest.mark.parametrize("key", [{}, {"Idempotency-Key": "0123456789abcdef"}])
def test_the_hint_is_apart_from_javacs_text(gateway, jdks, remedy, key):
    node = NodeView(1, Role.PEER, State.LEADING, Status.ALIVE, java="17.0.9", jdks=jdks)
    gateway.view = a_view(nodes=(node,))
    headers = {"Content-Type": "application/json", **key}
    sent = gateway.send("POST", "/v1/run", data=b'{"source":"void main() {}"}', headers=headers)
    gateway.answer(FAILED)
    result = json.loads(gateway.result(sent)[1])
    assert result["compilation"]["text"] == TEXT
    assert "needs Java 25" in result["hint"]
    assert remedy in result["hint"]

    sent = gateway.run(b"void main() {}\n")
    gateway.answer(FAILED)
    assert gateway.result(sent)[1].decode().endswith(f"{TEXT}Hint: {result['hint']}\n")


@pytest.mark.parametrize(
    ("method", "hinted"), [("java.io.Console.readLine()", True), ("Console.read()", False)]
)
def test_a_null_console_has_a_hint(gateway, method, hinted):
    message = f'java.lang.NullPointerException: Cannot invoke "{method}" because "<local1>" is null'
    sent = gateway.send(
        "POST", "/v1/run", data=b'{"source":"a"}', headers={"Content-Type": "application/json"}
    )
    gateway.answer(Outcome(Verdict.RUNTIME_ERROR, message, runs=(Run(Verdict.RUNTIME_ERROR),)))
    assert ("Scanner" in json.loads(gateway.result(sent)[1]).get("hint", "")) == hinted


def test_the_default_jdk_is_missing_only_if_workers_have_reported_others():
    offers = (Offer(("17.0.9",)), Offer(("25",)), Offer())
    assert "java.default is 21, but the workers have only Java 17, 25" in describe_missing_default(21, offers)
    assert describe_missing_default(25, offers) == describe_missing_default(0, offers) == ""
    assert describe_missing_default(21, (Offer(),)) == ""


def test_library_hint_stays_out_of_the_field_that_old_graders_take_for_a_wrong_jdk(gateway):
    sent = gateway.send(
        "POST", "/v1/run", data=b'{"source":"a"}', headers={"Content-Type": "application/json"}
    )
    compilation = Compilation(text="M.java:1: error: cannot find symbol", java="17.0.9", hint="JUnit 5.9.2")
    gateway.answer(Outcome(Verdict.COMPILE_ERROR, "cannot find symbol", compilation))
    result = json.loads(gateway.result(sent)[1])
    assert (result["library_hint"], "hint" in result) == ("JUnit 5.9.2", False)
    assert result["message"] == "cannot find symbol (JUnit 5.9.2)"
