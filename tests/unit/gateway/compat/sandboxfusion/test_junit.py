"""Which unit tests of a SandboxFusion call count, and whether they succeed."""

from __future__ import annotations

from typing import Any

import msgspec
import pytest

from cluster.config import CompatSettings, GatewaySettings
from cluster.wire.jobs import (
    Compilation,
    DataFile,
    JobResult,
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
from tests.support.drop_in.sandboxfusion import GOOD, answer, in_base64, program
from tests.support.gateway.fake_gateway import Gateway


def test_an_early_exit_keeps_its_status_and_has_a_message(gateway: Gateway) -> None:
    outcome = msgspec.structs.replace(GOOD, runs=(Run(Verdict.OK, exit_code=0, exited_early=True),))
    _, body = answer(gateway, outcome)
    assert (body["status"], body["message"].partition(":")[0]) == ("Success", "main did not return")


CALC = "public class Calc {}"
CALC_TEST = "import org.junit.jupiter.api.*; class CalcTest {}"
REASON = Unverified(UnverifiedKind.API, "Calc.java", 4, "java.lang.Class.forName")


def judge(gateway: Gateway, verdicts: dict[str, str], outcome=None, **fields: Any) -> tuple[str, str]:
    """Return the status and the message if one test of each class has this verdict."""
    tests = tuple(UnitTest(name, "a()", "a", TestVerdict(verdict)) for name, verdict in verdicts.items())
    is_ok = set(verdicts.values()) - {"skipped"} == {"passed"}
    parts = {"verdict": Verdict.OK if is_ok else Verdict.TESTS_FAILED, "unverified": (), **(outcome or {})}
    fields = {"code": CALC, "files": in_base64(CalcTest_java=CALC_TEST)} | fields
    result = JobResult(compilation=Compilation(), unit_tests=tests, **parts)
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
    assert judge(gateway, {"CalcTest": "passed"}, code=code, protected=False)[0] == status


def test_reasons_are_only_a_message_without_protection(gateway: Gateway) -> None:
    status, message = judge(gateway, {"CalcTest": "passed"}, {"unverified": (REASON,) * 9}, protected=False)
    assert status == "Success"
    assert message.startswith("unverified: Calc.java:4: uses java.lang.Class.forName")


@pytest.mark.parametrize(
    ("setting", "field"), [(None, {}), (True, {"protected": False}), (False, {"protected": True})]
)
def test_with_protection_code_is_the_submission_and_files_are_the_tests(setting, field) -> None:
    compat = CompatSettings(interfaces=("sandboxfusion",), protected_tests=setting)
    gateway = Gateway(GatewaySettings(compat=compat))
    code = "public class CalcTest {}"
    files = in_base64(CalcTest_java=CALC_TEST, want_txt="49", lib_jar="PK") | {"p/Base.java": ""}
    asked = program(gateway, language="junit", code=code, files=files, **field)
    assert (asked.sources, asked.files) == ((Source("", code),), ())
    sources = (Source("CalcTest.java", CALC_TEST), Source("p/Base.java", ""))
    assert asked.unit_tests == UnitTests(
        sources,
        (DataFile("want.txt", b"49"),),
        protected=True,
        strict=True,
        trusted=("CalcTest", "org.javatuples"),
        secret_files=None,
    )
    assert asked.support == Support(binaries=(DataFile("lib.jar", b"PK"),))
    assert program(gateway).unit_tests is None
    asked = program(gateway, language="junit", code=code, files=files, on_forbidden="stub", **field)
    assert asked.unit_tests.stubs_forbidden


@pytest.mark.parametrize(
    ("setting", "fields"),
    [
        (False, {}),
        (None, {"protected": False}),
        (None, {"code": ""}),
        (None, {"code": CALC_TEST}),
        (None, {"code": CALC_TEST, "files": in_base64(Calc_java=CALC)}),
    ],
)
def test_tests_are_unprotected_on_request_or_if_files_have_none_for_code(setting, fields) -> None:
    gateway = Gateway(
        GatewaySettings(compat=CompatSettings(interfaces=("sandboxfusion",), protected_tests=setting))
    )
    fields = {"code": CALC, "files": in_base64(CalcTest_java=CALC_TEST)} | fields
    assert not program(gateway, language="junit", **fields).unit_tests.protected


def test_tests_on_both_sides_fail_until_the_request_names_the_solution(gateway: Gateway) -> None:
    code = "class Own { @org.junit.Test public void a() { } }"
    status, message = judge(gateway, {"CalcTest": "passed"}, code=code)
    assert (status, "set `protected: true`" in message) == ("Failed", True)
    assert judge(gateway, {"CalcTest": "passed"}, code=code, protected=True)[0] == "Success"


@pytest.mark.parametrize(
    ("verdict", "outcome", "status", "words"),
    [
        ("passed", {}, "Success", ""),
        ("not_run", {"unverified": (REASON,)}, "Failed", "did not run; unverified: Calc.java:4: uses"),
        ("passed", {"unverified": (msgspec.structs.replace(REASON, stubbed=True),)}, "Success", "forName"),
        ("passed", {"unverified": None}, "Failed", "protected"),
        ("passed", {"left_out": ("",)}, "Failed", "a class that `files` have too"),
    ],
)
def test_protected_tests_succeed_only_for_a_verified_submission(gateway, verdict, outcome, status, words):
    found, message = judge(gateway, {"CalcTest": verdict}, outcome, protected=True)
    assert (found, words in message) == (status, True)
