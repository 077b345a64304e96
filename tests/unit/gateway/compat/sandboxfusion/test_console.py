"""Results of unit tests as JUnit's console launcher prints them."""

from __future__ import annotations

import msgspec

from cluster.gateway.compat.sandboxfusion.console import console_text
from cluster.wire.jobs import (
    Compilation,
    JobResult,
    TestVerdict,
    UnitTest,
    Verdict,
)
from tests.support.drop_in.sandboxfusion import answer
from tests.support.gateway.fake_gateway import Gateway


def test_unit_tests_are_reported_as_junits_console_does(gateway: Gateway) -> None:
    good = UnitTest("demo.ATest", "good()", "good()", TestVerdict.PASSED, stdout=b"printed\n", wall_s=0.25)
    trace = "org.opentest4j.AssertionFailedError: 3, not 2\n\tat demo.ATest.bad(ATest.java:6)"
    bad = UnitTest("demo.ATest", "bad()", "it counts", TestVerdict.FAILED, message="3, not 2", trace=trace)
    off = UnitTest("demo.BTest", "off()", "off()", TestVerdict.SKIPPED, message="later")
    outcome = JobResult(Verdict.TESTS_FAILED, compilation=Compilation(), unit_tests=(good, bad, off))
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
