"""No text of a client is in the part of a log that other clients can read."""

from __future__ import annotations

import io

import pytest

from twisted.internet.error import ConnectError
from twisted.internet.task import Clock
from twisted.logger import LogLevel, globalLogPublisher
from twisted.python.failure import Failure

from cluster.config import LogSettings
from cluster.core.effects import Level, Respond
from cluster.gateway.logs import PublicLogs
from cluster.telemetry.logs import LogObserver, NodeLogs
from cluster.telemetry.refusal_report import RefusalReport
from cluster.wire.jobs import JobResult, Refusal, RefusalReason, Verdict
from tests.support.gateway.fake_gateway import JOB
from tests.support.gateway.tenant_routes import JUDGE0, SECRET, SOURCE, call, gateway_of_ann  # noqa: F401

pytestmark = pytest.mark.teaching


@pytest.fixture
def logs(tmp_path):
    logs = NodeLogs(LogSettings(directory=str(tmp_path)), Clock(), lambda: 0.0, io.StringIO())
    observer = LogObserver(logs)
    globalLogPublisher.addObserver(observer)
    yield logs
    globalLogPublisher.removeObserver(observer)
    logs.close()


def assert_private(logs, lines):
    """Check that the operator's file has the secret in that many lines, and clients get it in none."""
    assert sum(SECRET.encode() in line for line in logs.tail(Level.VERBOSE, 100).splitlines()) == lines
    for level in Level:
        assert SECRET.encode() not in PublicLogs(logs, names_jobs=True).tail(level, 100)


def test_the_path_and_query_of_a_callback_are_in_no_log(gateway, logs):
    url = "http://grader.example.org/path?key=password"
    call(gateway, "ann", "POST", "/v1/jobs", {"source": SOURCE, "callback": url})
    gateway.puts.pop()[-1].errback(ConnectError(string=SECRET))
    call(gateway, "ann", "POST", "/v1/jobs", {"source": SOURCE, "callback": f"http://{SECRET}?key=password"})
    assert_private(logs, 2)
    assert b"password" not in logs.tail(Level.VERBOSE, 100)
    assert b"grader" not in PublicLogs(logs, names_jobs=True).tail(Level.VERBOSE, 100)


def test_ignored_options_and_fields_are_private(gateway, logs):
    sent = JUDGE0 | {"compiler_options": f"-Akey={SECRET}", f"line\n{SECRET}": 1}
    assert call(gateway, "ann", "POST", "/submissions", sent)[0] == 201
    assert_private(logs, 2)


def test_exceptions_are_private_but_for_their_type(logs):
    failure = Failure(ValueError(f"first\n{SECRET}"))
    LogObserver(logs)({"log_level": LogLevel.critical, "log_failure": failure})
    assert_private(logs, 2)
    assert b"ValueError" in PublicLogs(logs, names_jobs=True).tail(Level.SUMMARY, 1)


@pytest.mark.parametrize(
    "result", [Refusal(RefusalReason.UNSUPPORTED, SECRET, 1.0), JobResult(Verdict.INTERNAL_ERROR, SECRET)]
)
def test_messages_that_can_quote_a_request_are_private(logs, result):
    report = RefusalReport(Clock(), lambda text: logs.write(Level.SUMMARY, text))
    for request in (1, 2):
        report.answered(Respond(request, JOB, result))
    report.close()
    assert_private(logs, 2)
