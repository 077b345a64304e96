"""Choice of a JDK by a version selector."""

from __future__ import annotations

import json
from typing import Any

import attrs
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.piston.routes import BASE
from cluster.gateway.compat.versions import newest_matching
from cluster.wire.jobs import (
    Compilation,
    JobResult,
    Options,
    Refusal,
    RefusalReason,
    Run,
    Verdict,
)
from tests.support.drop_in.drop_in_jdks import JOBE, JSON, SOURCE, a_gateway, send
from tests.support.gateway.fake_gateway import Gateway, a_view, header

VERSIONS = ["17.0.15", "21.0.1"]


@pytest.fixture
def gateway() -> Gateway:
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("piston",))))
    java = {1: "17.0.15", 2: "11.0.1", 3: "21.0.1"}
    nodes = tuple(attrs.evolve(node, java=java.get(node.id, "")) for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    return gateway


@pytest.mark.parametrize(
    ("selector", "version"),
    [
        ("*", "21.0.1"),
        ("x", "21.0.1"),
        ("17", "17.0.15"),
        ("17.x", "17.0.15"),
        ("17.0.15", "17.0.15"),
        ("=17.0.15", "17.0.15"),
        ("^17.0.1", "17.0.15"),
        ("~17.0", "17.0.15"),
        (">=11", "21.0.1"),
        (">17", "21.0.1"),
        ("<21", "17.0.15"),
        ("<=17", "17.0.15"),
        ("15.0.2", "21.0.1"),  # older than what is here: a newer JDK runs it
        ("25.0.0", None),
        ("22.x", None),
        ("^15", None),
        ("", None),
        ("latest", None),
        pytest.param("9" * 5000, None, id="more digits than any number has"),
        pytest.param("17." * 5000 + "0", None, id="more parts than any version has"),
        ("\u0661\u0667", None),
        ("1.2.3 || 4", None),
        ("11 || 17", "17.0.15"),
        (">=11 <21", "17.0.15"),
        (">= 11 < 21", "17.0.15"),
        ("11.0.1 - 20", "17.0.15"),
        ("17 what", None),
        pytest.param("17 || " * 5000 + "17", None, id="more parts than anybody needs"),
    ],
)
def test_a_selector_means_the_newest_version_that_it_allows(selector: str, version: str | None) -> None:
    assert newest_matching(VERSIONS, selector) == version


def test_versions_are_in_the_order_of_their_numbers(gateway: Gateway) -> None:
    java = {1: "17.0.15", 3: "17.0.9"}
    nodes = tuple(attrs.evolve(node, java=java.get(node.id, "")) for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    listed = json.loads(gateway.fetch("GET", f"{BASE}/runtimes")[1])
    assert [one["version"] for one in listed] == ["17.0.9", "17.0.15"]


def listed(gateway: Gateway, path: str) -> Any:
    return json.loads(gateway.fetch("GET", path)[1])


def ran(version: str = "21.0.5") -> JobResult:
    return JobResult(Verdict.OK, compilation=Compilation(java=version), runs=(Run(Verdict.OK, exit_code=0),))


def piston(version: str) -> dict[str, Any]:
    return {"language": "java", "version": version, "files": [{"content": SOURCE}]}


@pytest.mark.parametrize(
    ("selector", "java"),
    [("*", 0), ("21", 21), ("21.0.1", 21), ("15.0.2", 17), ("18.0.1", 25), (">=11", 25), ("17.x", 17)],
)
def test_piston_runs_what_its_client_names_and_names_what_ran(selector: str, java: int) -> None:
    gateway = a_gateway()
    program, sent = send(gateway, "/api/v2/execute", piston(selector))
    assert program.options == Options(java=java, expected_class="Main")
    gateway.answer(ran("21.0.4"))
    assert json.loads(gateway.result(sent)[1])["version"] == "21.0.4"


def test_an_old_version_is_met_by_the_default_jdk_before_a_newer_one() -> None:
    """A node that joins with a newer JDK does not change what runs."""
    versions = ["17.0.15", "21.0.5", "25.0.1"]
    assert newest_matching(versions, "15.0.2", "17.0.15") == "17.0.15"
    assert newest_matching(versions, "18.0.2", "17.0.15") == "25.0.1"
    assert newest_matching(versions, "17.0.2", "21.0.5") == "17.0.15"
    assert newest_matching(versions, "17.0.99", "21.0.5") == "17.0.15"


def test_jobe_has_a_language_for_each_jdk() -> None:
    gateway = a_gateway()
    languages = listed(gateway, f"{JOBE}/languages")
    assert languages == [
        ["java", "17.0.15"],
        ["java17", "17.0.15"],
        ["java21", "21.0.5"],
        ["java25", "25.0.1"],
    ]
    for language, java in (("java", 0), ("Java21", 21)):
        spec = {"language_id": language, "sourcecode": SOURCE}
        assert send(gateway, f"{JOBE}/runs", {"run_spec": spec})[0].options == Options(
            java=java, expected_class="Main"
        )
    spec = {"run_spec": {"language_id": "java22", "sourcecode": SOURCE}}
    response, _ = gateway.fetch("POST", f"{JOBE}/runs", data=json.dumps(spec).encode(), headers=JSON)
    assert response.code == 400


def test_judge0_has_a_number_for_each_jdk() -> None:
    gateway = a_gateway()
    names = {one["id"]: one["name"] for one in listed(gateway, "/languages")}
    assert names == {
        62: "Java (OpenJDK 17.0.15)",
        89: "Multi-file program",
        91: "Java (JDK 17.0.15)",
        1017: "Java (JDK 17.0.15)",
        1021: "Java (JDK 21.0.5)",
        1025: "Java (JDK 25.0.1)",
    }
    for number, java in ((62, 0), (91, 0), (1021, 21)):
        assert listed(gateway, f"/languages/{number}")["name"] == names[number]
        submission = {"language_id": number, "source_code": SOURCE, "compiler_options": "-ea"}
        program, sent = send(gateway, "/submissions?wait=true&fields=language,compiler_options", submission)
        assert program.options == Options(java=java, assertions=True, expected_class="Main")
        gateway.answer(ran("21.0.4"))
        told = json.loads(gateway.result(sent)[1])
        assert told["language"]["name"].endswith("JDK 21.0.4)")
        assert told["compiler_options"] == "-ea"
    for number in ("1022", "62.5", "1021.5"):
        submission = {"language_id": number, "source_code": SOURCE}
        response, _ = gateway.fetch(
            "POST", "/submissions", data=json.dumps(submission).encode(), headers=JSON
        )
        assert response.code == 422


def test_what_no_worker_has_is_reported_in_each_systems_words() -> None:
    gateway = a_gateway()
    refusal = Refusal(RefusalReason.UNSUPPORTED, "release 30 is above Java 17", option="java.release")
    _, sent = send(gateway, "/api/v2/execute", piston("*"))
    gateway.answer(refusal)
    response, answer = gateway.result(sent)
    assert (response.code, json.loads(answer)) == (400, {"message": refusal.message})
    assert header(response, "Retry-After") is None
    _, sent = send(gateway, f"{JOBE}/runs", {"run_spec": {"language_id": "java", "sourcecode": SOURCE}})
    gateway.answer(refusal)
    told = json.loads(gateway.result(sent)[1])
    assert (told["outcome"], told["cmpinfo"]) == (11, refusal.message)
    _, sent = send(gateway, "/submissions?wait=true", {"language_id": 62, "source_code": SOURCE})
    gateway.answer(refusal)
    told = json.loads(gateway.result(sent)[1])
    assert (told["status"]["id"], told["compile_output"]) == (6, refusal.message)
