"""The core learns the end of each run that it has started."""

from types import SimpleNamespace
from unittest.mock import Mock, call

from twisted.internet.task import Clock
from twisted.logger import Logger

from cluster.core import effects
from cluster.core.shared.time_ledger import Loss
from cluster.node.run_adapters import JavaRunAdapter
from cluster.wire.jobs import Verdict
from tests.support.core.work import job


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


def test_each_effect_reaches_its_method_of_the_runner():
    runner = Mock()
    adapter = JavaRunAdapter(Clock(), runner, Mock(), print)
    for kind in (
        effects.StopRun,
        effects.ResendProgress,
        effects.FeedRun,
        effects.ResumeRun,
        effects.SuspendRun,
    ):
        adapter.perform(kind("a"))
    adapter.perform(effects.ExtendRun("a", Loss.CPU_WAIT, 2.0))
    methods = (call.cancel, call.repeat, call.feed, call.resume, call.suspend)
    assert runner.mock_calls == [*(method("a") for method in methods), call.extend("a", Loss.CPU_WAIT, 2.0)]
