"""Options that clients of Jobe and Judge0 write as on a command line (docs/use/drop-in/index.md)."""

from __future__ import annotations

import json
from typing import Any

import attrs
import pytest

from twisted.logger import capturedLogs

from cluster.config import CompatSettings, GatewaySettings
from cluster.gateway.compat.java_options import LOGGED_MAX, IgnoredOptions, read_options
from cluster.gateway.compat.versions import newest_matching
from cluster.limits import HIGHEST, MIB, Limits
from cluster.wire.jobs import Compilation, Options, Outcome, Program, Reason, Refusal, Run, Verdict
from tests.support.fake_gateway import Gateway, a_view, header

SOURCE = "public class Main { public static void main(String[] a) { } }"
JOBE = "/jobe/index.php/restapi"
JSON = {"Content-Type": "application/json"}


@pytest.mark.parametrize(
    ("text", "options", "memory", "ignored"),
    [
        ("", Options(), 256 * MIB, []),
        ("--release 17 -Xlint:all -ea", Options(release=17, lint=("all",), assertions=True), 256 * MIB, []),
        ("--release=17.0.2 -ea -da", Options(release=17), 256 * MIB, []),
        ("-source 1.8 -target 1.8", Options(release=8), 256 * MIB, ["-target 1.8"]),
        ("-cp .:lib.jar:* -classpath /opt/a.jar", Options(), 256 * MIB, ["-classpath /opt/a.jar"]),
        ("--enable-preview --release 21", Options(java=21, release=21, preview=True), 256 * MIB, []),
        ("-Xss64m -Xmx300M", Options(stack_bytes=64 * MIB), 300 * MIB, []),
        ("-Xss1g -Xmx9g", Options(stack_bytes=512 * MIB), 512 * MIB, []),
        ("-Xmx1k", Options(), 32 * MIB, []),
        (
            "-Xlint -Xlint:-serial,@/etc/passwd",
            Options(lint=("all", "-serial")),
            256 * MIB,
            ["-Xlint:@/etc/passwd"],
        ),
        ("-Xrs -encoding utf-8 -XX:+UseZGC @args", Options(), 256 * MIB, ["-XX:+UseZGC", "@args"]),
        (
            "-Werror -Dx=0 -Dx='a =b' -DONLINE_JUDGE -Dfile.encoding=UTF8 -Djava.security.manager -D",
            Options(werror=True, properties=(("ONLINE_JUDGE", ""), ("x", "a =b"))),
            256 * MIB,
            ["-Djava.security.manager", "-D"],
        ),
        (
            "--release new -parameters --release",
            Options(parameters=True),
            256 * MIB,
            ["--release", "--release"],
        ),
        ("-Xss99999999999999m", Options(), 256 * MIB, ["-Xss99999999999999m"]),
    ],
)
def test_what_fits_becomes_an_option_and_the_rest_is_ignored(
    text: str, options: Options, memory: int, ignored: list[str]
) -> None:
    seen: list[str] = []
    read, limits = read_options(text, Options(), Limits(), HIGHEST, seen.append)
    assert (read, limits.memory_bytes, seen) == (options, memory, ignored)


def test_ignored_options_are_logged_once_and_not_without_end() -> None:
    ignored = IgnoredOptions()
    with capturedLogs() as events:
        for number in range(2 * LOGGED_MAX):
            ignored("-Xrs\n")
            ignored(f"-D{number}")
    assert len(events) == LOGGED_MAX
    assert events[0]["option"] == "'-Xrs\\n'"


# --- The JDK that a client names -----------------------------------------------------------------


def a_gateway(default_java: int = 17, **java: str) -> Gateway:
    """Make a gateway whose node 1 has 17 and 25, and node 3 21."""
    gateway = Gateway(GatewaySettings(compat=CompatSettings(interfaces=("jobe", "piston", "judge0"))))
    jdks = {1: ("17.0.15", "25.0.1"), 3: ("21.0.5",)}
    nodes = tuple(
        attrs.evolve(node, jdks=jdks[node.id], java=jdks[node.id][0]) if node.id in jdks else node
        for node in gateway.view.nodes
    )
    gateway.view = a_view(nodes=nodes, default_java=default_java)
    return gateway


def listed(gateway: Gateway, path: str) -> Any:
    return json.loads(gateway.fetch("GET", path)[1])


def send(gateway: Gateway, path: str, value: Any) -> tuple[Program, Any]:
    sent = gateway.send("POST", path, data=json.dumps(value).encode(), headers=JSON)
    return gateway.arrived().program, sent


def ran(version: str = "21.0.5") -> Outcome:
    return Outcome(Verdict.OK, compilation=Compilation(java=version), runs=(Run(Verdict.OK, exit_code=0),))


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


def test_a_client_of_a_cluster_with_one_jdk_asks_for_none() -> None:
    """Its programs also run on nodes of release 0.1.0, which can't be asked for one."""
    gateway = a_gateway()
    nodes = tuple(attrs.evolve(node, jdks=(), java="17.0.15") for node in gateway.view.nodes)
    gateway.view = a_view(nodes=nodes)
    assert send(gateway, "/api/v2/execute", piston("15.0.2"))[0].options == Options(expected_class="Main")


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


def test_jobes_arguments_for_compiler_and_interpreter_are_read() -> None:
    parameters = {
        "compileargs": ["-Xlint:all", "--release 17"],
        "interpreterargs": ["-Xrs", "-Xss8m", "-Xmx500m", "-ea"],
        "memorylimit": 100,
    }
    spec = {"language_id": "java", "sourcecode": SOURCE, "parameters": parameters}
    program, _ = send(a_gateway(), f"{JOBE}/runs", {"run_spec": spec})
    assert program.options == Options(
        assertions=True, release=17, lint=("all",), stack_bytes=8 * MIB, expected_class="Main"
    )
    assert program.limits.memory_bytes == 500 * MIB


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
    refusal = Refusal(Reason.UNSUPPORTED, "release 30 is above Java 17", option="java.release")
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
