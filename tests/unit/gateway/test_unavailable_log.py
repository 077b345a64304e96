"""Each 503 is logged with its cause."""

from __future__ import annotations

from cluster.core.effects import Level
from cluster.core.shared.private_text import redact
from cluster.gateway.problems import Reply
from cluster.gateway.unavailable_log import SUMMARY_INTERVAL_S, UnavailableLog
from cluster.wire.jobs import Refusal, RefusalReason
from tests.support.gateway.fake_gateway import returned


def refuse_one_program(gateway):
    pending = gateway.run()
    gateway.answer(Refusal(RefusalReason.QUEUE_TIMEOUT, "all 4 slots stayed busy"))
    assert gateway.result(pending)[0].code == 503


def test_a_refused_job_is_logged_with_its_reason_and_a_private_message(gateway):
    refuse_one_program(gateway)
    ((_level, line),) = gateway.logs.written
    assert line.startswith("503 for /compileandrun, job ")
    assert "all 4 slots stayed busy" in line
    assert redact(line.encode()).endswith(b", queue_timeout: [private]")


def test_every_503_is_in_the_verbose_log_and_one_in_each_interval_in_the_summary(gateway):
    refuse_one_program(gateway)
    refuse_one_program(gateway)
    gateway.clock.advance(SUMMARY_INTERVAL_S)
    refuse_one_program(gateway)
    assert [level for level, _line in gateway.logs.written] == [Level.SUMMARY, Level.VERBOSE, Level.SUMMARY]


def test_a_node_that_is_not_ready_stays_out_of_the_summary(gateway):
    UnavailableLog(gateway.logs, gateway.clock).record("/readyz", Reply(503, b"no leader\n"))
    assert gateway.logs.written == [(Level.VERBOSE, "503 for /readyz: [private] no leader")]


def test_other_responses_are_not_logged(gateway):
    pending = gateway.run()
    gateway.answer(returned(b"done"))
    assert gateway.result(pending)[0].code == 200
    assert gateway.fetch("GET", "/missing")[0].code == 404
    assert gateway.logs.written == []
