"""SandboxFusion's interface: the fields of its requests, the ends of a program, the order of many calls."""

from __future__ import annotations

import base64
import json
from typing import Any

import msgspec
import pytest

from twisted.internet.defer import Deferred
from twisted.internet.task import Clock
from twisted.web.client import ResponseNeverReceived

from cluster.config import CompatSettings, GatewaySettings
from cluster.core.effects import Answer
from cluster.core.events import RequestAbandoned, RequestArrived
from cluster.gateway.auth.tokens_and_rate_limits import Access
from cluster.gateway.compat.sandboxfusion import detached_calls as kept
from cluster.gateway.compat.sandboxfusion.console import console_text
from cluster.gateway.compat.sandboxfusion.detached_calls import KEPT_S
from cluster.gateway.compat.sandboxfusion.routes import OUTAGE_S
from cluster.gateway.core_bridge import JobResponse
from cluster.limits import HIGHEST, MIB, Limits
from cluster.wire.jobs import (
    Compilation,
    DataFile,
    Diagnostic,
    Input,
    OmissionReason,
    OmittedFile,
    Outcome,
    Program,
    Reason,
    Refusal,
    Run,
    Source,
    Support,
    TestVerdict,
    UnitTest,
    UnitTests,
    Unverified,
    UnverifiedKind,
    Verdict,
)
from tests.support.deferreds import failure_result_of
from tests.support.fake_gateway import JOB, Gateway

CODE = "public class Main { public static void main(String[] a) { } }"
ERROR = Diagnostic("Main.java", 1, 1, "error", "", "no")
GOOD = Outcome(
    Verdict.OK, compilation=Compilation(), runs=(Run(Verdict.OK, stdout=b"1\n", exit_code=0),), worker=2
)


@pytest.fixture
def gateway() -> Gateway:
    return Gateway(GatewaySettings(compat=CompatSettings(interfaces=("sandboxfusion",))))


def send(gateway: Gateway, headers: dict[str, str] | None = None, **fields: Any) -> Deferred[Any]:
    asked = {"code": CODE, "language": "java"} | fields
    return gateway.send("POST", "/run_code", data=json.dumps(asked).encode(), headers=headers or {})


def program(gateway: Gateway, **fields: Any) -> Program:
    send(gateway, **fields)
    return gateway.arrived().program


def told(gateway: Gateway, sent: Deferred[Any]) -> tuple[int, Any]:
    response, body = gateway.result(sent)
    return response.code, json.loads(body)


def answer(gateway: Gateway, outcome: Outcome | Refusal, **fields: Any) -> tuple[int, Any]:
    sent = send(gateway, **fields)
    gateway.answer(outcome)
    return told(gateway, sent)


def in_base64(**files: str) -> dict[str, str]:
    return {name.replace("_", "."): base64.b64encode(text.encode()).decode() for name, text in files.items()}


def test_it_responds_to_a_ping(gateway: Gateway) -> None:
    assert json.loads(gateway.fetch("GET", "/v1/ping")[1]) == "pong"


# --- requests ----------------------------------------------------------------------------------------


def test_a_program_gets_the_time_it_asks_for_and_is_not_cached(gateway: Gateway) -> None:
    asked = program(gateway, stdin="5", run_timeout=30, compile_timeout=20)
    assert asked.sources == (Source("Main.java", CODE),)
    assert asked.inputs == (Input((), b"5"),)
    assert asked.options.assertions
    usual = Limits()
    limits = msgspec.structs.replace(usual, wall_s=30.0, cpu_s=HIGHEST.cpu_s, compile_s=20.0)
    assert asked.limits == limits
    assert (gateway.arrived().use_cache, gateway.arrived().keep) == (False, False)


@pytest.mark.parametrize(
    ("field", "value", "limit", "expected"),
    [
        ("run_timeout", "7", "wall_s", 7.0),
        ("run_timeout", 0, "wall_s", 0.01),
        ("run_timeout", "nan", "wall_s", 0.01),
        ("run_timeout", 1e9, "wall_s", HIGHEST.wall_s),
        ("compile_timeout", 1, "compile_s", Limits().compile_s),
        ("compile_timeout", 1e9, "compile_s", HIGHEST.compile_s),
        ("memory_limit_MB", -1, "memory_bytes", Limits().memory_bytes),
        ("memory_limit_MB", 128, "memory_bytes", 128 * MIB),
        ("memory_limit_MB", 1, "memory_bytes", 32 * MIB),
        ("memory_limit_MB", 10**6, "memory_bytes", Limits().memory_bytes),
    ],
)
def test_limits_are_kept_within_those_of_the_gateway(
    gateway: Gateway, field: str, value: float, limit: str, expected: float
) -> None:
    assert getattr(program(gateway, **{field: value}).limits, limit) == expected


def test_files_lie_beside_a_program_which_may_use_them(gateway: Gateway) -> None:
    files = in_base64(Main_java="no", Two_java="class Two {}", words_txt="a b", lib_jar="PK", X_class="x")
    asked = program(gateway, files=files | {"left/out": None})
    assert asked.sources == (Source("Main.java", CODE),)
    assert asked.files == (DataFile("words.txt", b"a b"),)
    assert asked.support == Support(
        (Source("Two.java", "class Two {}"),),
        (DataFile("X.class", b"x"), DataFile("lib.jar", b"PK")),
    )


def test_unit_tests_are_compiled_with_all_that_lies_beside_them(gateway: Gateway) -> None:
    code = "public final class PhoneTest { }"
    files = in_base64(Phone_java="class Phone {}", PhoneTest_java="no") | {"lib/Old.java": ""}
    asked = program(gateway, language="junit", code=code, files=files)
    assert asked.sources == (Source("", code), Source("Phone.java", "class Phone {}"))
    assert asked.support == Support((Source("lib/Old.java", ""),))
    assert asked.unit_tests == UnitTests()
    assert program(gateway, language="junit", code="", files=files).sources[-1].name == "PhoneTest.java"


@pytest.mark.parametrize(
    ("fields", "place", "words"),
    [
        ({"language": "python"}, ["language"], "Input should be 'java' or 'junit'"),
        ({"code": None}, ["code"], "Expected `str`, got `null`"),
        ({"run_timeout": "soon"}, ["run_timeout"], "Expected `float`, got `str`"),
        ({"fetch_files": [1]}, ["fetch_files", "0"], "Expected `str`, got `int`"),
        ({"files": {"a": "x"}}, ["files", "a"], "not base64"),
        ({"files": {"../a": ""}}, ["files"], "../a"),
        ({"code": "x" * 2_000_000}, ["code"], "bytes of source"),
        ({"code": "", "language": "junit"}, ["code"], "no source"),
        ({"protected": True}, ["protected"], "only unit tests"),
        ({"language": "junit", "protected": True}, ["files"], "no source in `files` uses JUnit"),
        ({"language": "junit", "protected": True, "code": "", "files": {"T.java": ""}}, ["code"], "is empty"),
        (
            {"language": "junit", "protected": True, "files": in_base64(T_java="junit " * 200_000)},
            ["code"],
            "bytes of source",
        ),
    ],
)
def test_a_request_that_is_wrong_is_refused_with_the_place(
    gateway: Gateway, fields: dict[str, Any], place: list[str], words: str
) -> None:
    status, body = told(gateway, send(gateway, **fields))
    assert (status, gateway.events) == (422, [])
    assert body["detail"][0]["loc"] == ["body", *place]
    assert words in body["detail"][0]["msg"]


@pytest.mark.parametrize(
    ("data", "kind"), [(b"{", "json_invalid"), (b"{}", "missing"), (b"[]", "value_error")]
)
def test_a_body_that_is_no_request_is_refused(gateway: Gateway, data: bytes, kind: str) -> None:
    response, body = gateway.fetch("POST", "/run_code", data=data)
    assert (response.code, json.loads(body)["detail"][0]["type"]) == (422, kind)


def test_a_token_may_be_in_the_address(gateway: Gateway, monkeypatch: pytest.MonkeyPatch) -> None:
    seen: list[str | None] = []
    real = Access.caller
    monkeypatch.setattr(gateway.access, "needed", True)
    monkeypatch.setattr(Access, "caller", lambda self, sent, at="": seen.append(sent) or real(self, sent, at))
    for address in (b"any:jc_1", b"jc_1:", b"jc_1"):
        status, body = told(
            gateway, send(gateway, {"Authorization": f"Basic {base64.b64encode(address).decode()}"})
        )
        assert (status, list(body)) == (401, ["detail"])
    assert seen == ["Bearer jc_1"] * 3


# --- responses -----------------------------------------------------------------------------------------


def test_a_good_end_is_a_success(gateway: Gateway) -> None:
    assert answer(gateway, GOOD) == (
        200,
        {
            "status": "Success",
            "message": "",
            "compile_result": {
                "status": "Finished",
                "execution_time": 0.0,
                "return_code": 0,
                "stdout": "",
                "stderr": "",
            },
            "run_result": {
                "status": "Finished",
                "execution_time": 0.0,
                "return_code": 0,
                "stdout": "1\n",
                "stderr": "",
            },
            "executor_pod_name": "2",
            "files": {},
        },
    )


@pytest.mark.parametrize(
    ("run", "status", "code"),
    [
        (Run(Verdict.RUNTIME_ERROR, exit_code=7), "Finished", 7),
        (Run(Verdict.SIGNALLED, signal=11), "Finished", -11),
        (Run(Verdict.MEMORY_LIMIT, "heap", exit_code=1), "Finished", 1),
        (Run(Verdict.MEMORY_LIMIT, "native"), "Finished", -9),
        (Run(Verdict.TIME_LIMIT, "wall", wall_s=10.0, cpu_s=9.9), "TimeLimitExceeded", None),
        (Run(Verdict.OUTPUT_LIMIT, "stdout"), "TimeLimitExceeded", None),
    ],
)
def test_a_bad_end_of_a_program_is_a_failure(
    gateway: Gateway, run: Run, status: str, code: int | None
) -> None:
    outcome = Outcome(run.verdict, compilation=Compilation(), runs=(run,))
    sent = send(gateway, memory_limit_MB=64)
    gateway.answer(outcome)
    _, body = told(gateway, sent)
    assert (body["status"], body["run_result"]["status"], body["run_result"]["return_code"]) == (
        "Failed",
        status,
        code,
    )


@pytest.mark.parametrize(
    ("outcome", "status", "code", "stderr"),
    [
        (
            Outcome(Verdict.COMPILE_ERROR, "no", Compilation((ERROR,), "M:1: no\n")),
            "Finished",
            1,
            "M:1: no\n",
        ),
        (Outcome(Verdict.COMPILE_ERROR, "full", Compilation(crashed=True)), "Finished", 3, "full"),
        (
            Outcome(Verdict.TIME_LIMIT, runs=(Run(Verdict.TIME_LIMIT, "compile"),)),
            "TimeLimitExceeded",
            None,
            "",
        ),
    ],
)
def test_a_program_that_does_not_compile_is_not_run(
    gateway: Gateway, outcome: Outcome, status: str, code: int | None, stderr: str
) -> None:
    http, body = answer(gateway, outcome)
    compiled = body["compile_result"]
    assert (http, body["status"], body["run_result"]) == (200, "Failed", None)
    assert (compiled["status"], compiled["return_code"], compiled["stderr"]) == (status, code, stderr)


def test_a_program_without_a_main_method_compiles_and_fails(gateway: Gateway) -> None:
    compilation = Compilation(text="M:1: warning\nerror: nothing to start\n")
    _, body = answer(gateway, Outcome(Verdict.COMPILE_ERROR, "nothing to start", compilation))
    assert (body["compile_result"]["return_code"], body["compile_result"]["stderr"]) == (0, "M:1: warning\n")
    assert (body["run_result"]["return_code"], body["run_result"]["stderr"]) == (
        1,
        "Error: nothing to start\n",
    )


def test_unit_tests_are_reported_as_junits_console_does(gateway: Gateway) -> None:
    good = UnitTest("demo.ATest", "good()", "good()", TestVerdict.PASSED, stdout=b"printed\n", wall_s=0.25)
    trace = "org.opentest4j.AssertionFailedError: 3, not 2\n\tat demo.ATest.bad(ATest.java:6)"
    bad = UnitTest("demo.ATest", "bad()", "it counts", TestVerdict.FAILED, message="3, not 2", trace=trace)
    off = UnitTest("demo.BTest", "off()", "off()", TestVerdict.SKIPPED, message="later")
    outcome = Outcome(Verdict.TESTS_FAILED, compilation=Compilation(), unit_tests=(good, bad, off))
    _, body = answer(gateway, outcome, language="junit")
    assert (body["status"], body["run_result"]["return_code"]) == ("Failed", 1)
    text = body["run_result"]["stdout"]
    assert text.startswith(
        "printed\n\n\u2577\n\u2514\u2500 JUnit Jupiter \u2714\n   \u251c\u2500 ATest \u2714\n"
    )
    assert "=> org.opentest4j.AssertionFailedError: 3, not 2\n       demo.ATest.bad(ATest.java:6)\n" in text
    assert "Test run finished after 250 ms\n" in text
    assert "[         3 tests found           ]\n" in text
    assert "[         1 tests successful      ]\n" in text
    passed = msgspec.structs.replace(outcome, verdict=Verdict.OK, unit_tests=(good, off))
    assert answer(gateway, passed, language="junit")[1]["status"] == "Success"
    assert "Failures" not in console_text((good,), 0.0)


def test_an_early_exit_keeps_its_status_and_has_a_message(gateway: Gateway) -> None:
    outcome = msgspec.structs.replace(GOOD, runs=(Run(Verdict.OK, exit_code=0, exited_early=True),))
    _, body = answer(gateway, outcome)
    assert (body["status"], body["message"].partition(":")[0]) == ("Success", "main did not return")


# --- solutions that try to pass without passing their tests ------------------------------------------

CALC = "public class Calc {}"
CALC_TEST = "import org.junit.jupiter.api.*; class CalcTest {}"
REASON = Unverified(UnverifiedKind.API, "Calc.java", 4, "java.lang.Class.forName")


def judge(gateway: Gateway, verdicts: dict[str, str], outcome=None, **fields: Any) -> tuple[str, str]:
    """Return the status and the message if one test of each class has this verdict."""
    tests = tuple(UnitTest(name, "a()", "a", TestVerdict(verdict)) for name, verdict in verdicts.items())
    is_ok = set(verdicts.values()) - {"skipped"} == {"passed"}
    parts = {"verdict": Verdict.OK if is_ok else Verdict.TESTS_FAILED, "unverified": (), **(outcome or {})}
    fields = {"code": CALC, "files": in_base64(CalcTest_java=CALC_TEST)} | fields
    result = Outcome(compilation=Compilation(), unit_tests=tests, **parts)
    _, body = answer(gateway, result, language="junit", **fields)
    assert body["run_result"]["return_code"] == (body["status"] == "Failed")
    return body["status"], body["message"]


@pytest.mark.parametrize(
    ("verdicts", "status", "message"),
    [
        ({"CalcTest": "passed", "OtherTest": "skipped"}, "Success", ""),
        ({"CalcTest": "passed", "Helper": "aborted"}, "Success", ""),
        ({"CalcTest": "passed", "OtherTest": "aborted"}, "Failed", "1 of 2 tests were aborted"),
        ({"CalcTest": "skipped"}, "Failed", "no test ran"),
        ({"CalcTest": "skipped", "Helper": "passed"}, "Failed", "no test ran"),
        ({}, "Failed", "no test ran"),
    ],
)
def test_tests_that_did_not_run_to_their_end_are_no_success(gateway, verdicts, status, message) -> None:
    assert judge(gateway, verdicts) == (status, message)


def test_a_result_that_lacks_tests_is_no_success(gateway: Gateway) -> None:
    outcome = {"verdict": Verdict.TESTS_FAILED, "message": "only 1 tests fit"}
    assert judge(gateway, {"CalcTest": "passed"}, outcome) == ("Failed", "only 1 tests fit")


@pytest.mark.parametrize(
    ("named", "code", "files", "status"),
    [
        ("CalcTest", CALC, {"CalcTest_java": CALC_TEST}, "Success"),
        ("p.CalcTest$In", "package p; class CalcTest {}", {"Calc_java": CALC}, "Success"),
        ("DemoTest", CALC + " class DemoTest {}", {}, "Failed"),
        ("DemoTest", "class Calc {} public class DemoTest {}", {}, "Failed"),
        ("DemoTest", "", {"Calc_java": CALC + " class DemoTest {}"}, "Failed"),
        ("Calc$DemoTest", CALC, {}, "Failed"),
    ],
)
def test_only_a_source_of_tests_displaces_classes_with_other_names(gateway, named, code, files, status):
    files = in_base64(Checks_java="class Checks {}", **files)
    found, message = judge(gateway, {named: "passed", "Checks": "failed"}, code=code, files=files)
    assert (found, message.rpartition(": ")[2]) == (status, "Checks")


@pytest.mark.parametrize(
    ("code", "status"),
    [("public class CalcTest {}", "Success"), ("class Calc {} public class CalcTest {}", "Failed")],
)
def test_a_solution_does_not_replace_the_file_of_its_tests(gateway, code, status) -> None:
    assert judge(gateway, {"CalcTest": "passed"}, code=code)[0] == status


def test_reasons_are_only_a_message_without_protection(gateway: Gateway) -> None:
    status, message = judge(gateway, {"CalcTest": "passed"}, {"unverified": (REASON,) * 9})
    assert status == "Success"
    assert message.startswith("unverified: Calc.java:4: uses java.lang.Class.forName")


@pytest.mark.parametrize(
    ("setting", "field"), [(True, {}), (True, {"protected": False}), (False, {"protected": True})]
)
def test_with_protection_code_is_the_submission_and_files_are_the_tests(setting, field) -> None:
    compat = CompatSettings(interfaces=("sandboxfusion",), protected_tests=setting)
    gateway = Gateway(GatewaySettings(compat=compat))
    code = "public class CalcTest {}"
    files = in_base64(CalcTest_java=CALC_TEST, want_txt="49", lib_jar="PK") | {"p/Base.java": ""}
    asked = program(gateway, language="junit", code=code, files=files, **field)
    assert (asked.sources, asked.files) == ((Source("", code),), ())
    sources = (Source("CalcTest.java", CALC_TEST), Source("p/Base.java", ""))
    assert asked.unit_tests == UnitTests(sources, (DataFile("want.txt", b"49"),), protected=True)
    assert asked.support == Support(binaries=(DataFile("lib.jar", b"PK"),))
    assert program(gateway).unit_tests is None


@pytest.mark.parametrize(
    ("verdict", "outcome", "status", "words"),
    [
        ("passed", {}, "Success", ""),
        ("not_run", {"unverified": (REASON,)}, "Failed", "did not run; unverified: Calc.java:4: uses"),
        ("passed", {"unverified": None}, "Failed", "protected"),
        ("passed", {"left_out": ("",)}, "Failed", "a class that `files` have too"),
    ],
)
def test_protected_tests_succeed_only_for_a_verified_submission(gateway, verdict, outcome, status, words):
    found, message = judge(gateway, {"CalcTest": verdict}, outcome, protected=True)
    assert (found, words in message) == (status, True)


# --- ends that are not the program's -----------------------------------------------------------------


def test_a_program_that_needs_more_than_the_default_memory_gets_it(gateway: Gateway) -> None:
    full = Run(Verdict.MEMORY_LIMIT, "heap", exit_code=1)
    sent = send(gateway)
    gateway.answer(Outcome(full.verdict, compilation=Compilation(), runs=(full,)))
    assert gateway.arrived().program.limits.memory_bytes == HIGHEST.memory_bytes
    gateway.answer(GOOD)
    assert told(gateway, sent)[1]["status"] == "Success"


@pytest.mark.parametrize(
    ("cpu_s", "others", "again"),
    [(4.0, True, True), (4.0, False, False), (9.5, True, False), (0.1, True, False)],
)
def test_a_run_that_had_to_share_its_cpu_gets_more_time(
    gateway: Gateway, cpu_s: float, others: bool, again: bool
) -> None:
    if others:
        gateway.run()
    sent = send(gateway, run_timeout=10)
    late = Run(Verdict.TIME_LIMIT, "wall", wall_s=10.0, cpu_s=cpu_s)
    gateway.answer(Outcome(late.verdict, compilation=Compilation(), runs=(late,)))
    if again:
        limits = gateway.arrived().program.limits
        assert (limits.wall_s, limits.cpu_s) == (30.0, 10.0)
        gateway.answer(Outcome(late.verdict, compilation=Compilation(), runs=(late,)))
    assert told(gateway, sent)[1]["run_result"]["status"] == "TimeLimitExceeded"


@pytest.mark.parametrize("reason", [Reason.OVERLOADED, Reason.NO_LEADER, Reason.NO_WORKER])
def test_a_call_waits_while_the_cluster_can_not_take_it(gateway: Gateway, reason: Reason) -> None:
    sent = send(gateway)
    for _ in range(50):
        before = len(gateway.events)
        gateway.answer(Refusal(reason, "not now", 5.0))
        gateway.clock.advance(5.0)
        assert len(gateway.events) == before + 1
    gateway.answer(GOOD)
    assert told(gateway, sent)[1]["status"] == "Success"


def test_what_the_cluster_can_not_run_is_sent_again(gateway: Gateway) -> None:
    """Training frameworks send a call again that gets a 504, and take other errors as the program's."""
    status, body = answer(gateway, Refusal(Reason.STOPPING, "it stops"))
    assert (status, body["status"], body["message"]) == (504, "SandboxError", "it stops")
    sent = send(gateway)
    gateway.clock.advance(OUTAGE_S)
    gateway.answer(Refusal(Reason.NO_WORKER, "nobody"))
    assert told(gateway, sent)[0] == 504
    sent = send(gateway)
    before = len(gateway.events)
    for _ in range(3):
        gateway.answer(Outcome(Verdict.INTERNAL_ERROR, "the worker failed"))
    assert len(gateway.events) == before + 2
    assert told(gateway, sent)[0] == 504
    assert answer(gateway, Outcome(Verdict.WORKER_LOST, "3 lost"))[1]["status"] == "SandboxError"
    assert answer(gateway, Refusal(Reason.UNSUPPORTED, "no junit5"))[0] == 422


# --- many calls --------------------------------------------------------------------------------------


def test_calls_wait_for_their_turn_and_one_whose_client_leaves_frees_its_place(gateway: Gateway) -> None:
    sent = [send(gateway, stdin=str(number)) for number in range(12)]
    places = 2 * gateway.view.slots
    assert len(gateway.events) == places < 10
    for number in (places, 0):  # the first waits in the gateway, the other one at the core
        sent[number].cancel()
        gateway.client.flush()
        failure_result_of(sent[number], ResponseNeverReceived)
    assert [type(event) for event in gateway.events[places:]] == [RequestAbandoned, RequestArrived]
    assert gateway.arrived().program.inputs[0].stdin == b"%d" % (places + 1)
    done = {0, places}
    while len(done) < len(sent):
        for event in list(gateway.events):
            if isinstance(event, RequestArrived):
                number = int(event.program.inputs[0].stdin)
                if number not in done:
                    done.add(number)
                    gateway.requests.answered(Answer(event.request, JOB, GOOD))
                    assert told(gateway, sent[number])[1]["status"] == "Success"


def test_a_client_that_waits_for_a_fixed_time_comes_back_to_its_call(gateway: Gateway) -> None:
    data = json.dumps({"code": CODE, "language": "java"}).encode()

    def call() -> Deferred[Any]:
        return gateway.send("POST", "/run_code?wait=20", data=data)

    def late(sent: Deferred[Any]) -> None:
        gateway.clock.advance(20)
        status, body = told(gateway, sent)
        assert (status, body["status"]) == (504, "SandboxError")

    late(call())
    late(call())
    assert len(gateway.events) == 1  # it is the same job
    gateway.clock.advance(1)
    again = call()
    gateway.answer(GOOD)
    assert told(gateway, again)[1]["status"] == "Success"
    late(call())
    gateway.answer(GOOD)  # while its client is away
    assert told(gateway, call())[1]["status"] == "Success"
    assert len(gateway.events) == 2
    late(call())
    gateway.clock.advance(KEPT_S)  # nobody comes
    assert isinstance(gateway.events[-1], RequestAbandoned)
    gone = call()
    gone.cancel()
    gateway.client.flush()
    failure_result_of(gone, ResponseNeverReceived)
    assert isinstance(gateway.events[-1], RequestAbandoned)
    assert gateway.fetch("POST", "/run_code?wait=soon", data=data)[0].code == 400


def test_results_that_nobody_fetches_have_a_bounded_capacity(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kept, "KEPT_BYTES", 10_000)
    clock, begun = Clock(), list[Deferred[JobResponse]]()

    def begin() -> Deferred[JobResponse]:
        begun.append(Deferred())
        return begun[-1]

    def call() -> Deferred[JobResponse | None]:
        return Deferred.fromCoroutine(calls.answer(("ann", b"{}"), 1.0, begin))

    for written, runs in ((100, 1), (8000, 2)):
        calls = kept.DetachedCalls(clock)
        begun.clear()
        for _ in range(3):  # what was fetched takes no capacity
            late = call()
            clock.advance(1.0)
            assert late.result is None
            run = Run(Verdict.OK, stdout=bytes(written))
            begun[-1].callback(JobResponse("", Outcome(Verdict.OK, runs=(run,))))
            again = call()
            assert len(begun) == runs
            if runs > 1:
                begun[-1].callback(JobResponse("", GOOD))
            assert again.called
            begun.clear()


def test_fetched_files_have_the_names_of_the_request(gateway):
    run = Run(
        Verdict.OK,
        exit_code=0,
        files=(DataFile("out/a", b"12"),),
        files_omitted=(OmittedFile("link", OmissionReason.NOT_REGULAR),),
    )
    sent = send(gateway, fetch_files=["./out/a", "/tmp/out/a", "missing", "link", "../etc/passwd"])
    assert gateway.arrived().program.return_files.patterns == ("link", "missing", "out/a")
    gateway.answer(Outcome(Verdict.OK, compilation=Compilation(), runs=(run,)))
    _status, body = told(gateway, sent)
    assert body["files"] == {"./out/a": "MTI=", "/tmp/out/a": "MTI="}
    assert body["message"] == "not fetched: 'link' is a link or a special file"
