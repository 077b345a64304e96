"""The core learns the end of each run that it has started."""

from types import SimpleNamespace

from twisted.internet.task import Clock
from twisted.logger import Logger

from cluster.node.run_adapters import JavaRunAdapter
from cluster.wire.jobs import Verdict
from tests.support.work import job


def test_an_error_at_the_start_of_a_run_is_logged_and_ends_the_job(monkeypatch):
    def run(_job, _remaining_s):
        raise RuntimeError("a defect")

    events = []
    logged = []
    monkeypatch.setattr(JavaRunAdapter, "_log", Logger(observer=logged.append))
    checks = SimpleNamespace(supervise=lambda _job, start: start())
    JavaRunAdapter(Clock(), SimpleNamespace(run=run), checks, events.append).start(job("a"), 60.0)
    assert [(event.job, event.outcome.verdict) for event in events] == [("a", Verdict.INTERNAL_ERROR)]
    assert logged[0]["log_failure"].check(RuntimeError)
