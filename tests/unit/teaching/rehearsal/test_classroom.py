"""Simulated students at a gateway that loses their work, or refuses their runs."""

import asyncio
import json
from contextlib import nullcontext
from random import Random
from unittest.mock import AsyncMock, Mock

import pytest

from cluster.teaching.api.drafts import DRAFT, Draft, StoredDraft
from cluster.teaching.rehearsal import drafts, runs
from cluster.teaching.rehearsal.calls import Calls, RequestFailed
from cluster.teaching.rehearsal.classroom import audit_work
from cluster.teaching.rehearsal.figures import Audit
from cluster.teaching.rehearsal.material import Material, Mistake
from cluster.teaching.rehearsal.page import Page
from cluster.teaching.rehearsal.tally import Step, Tally

MATERIAL = Material({"A.java": "class A { void f() { } }"})


def test_the_audit_counts_acknowledged_work_that_the_gateway_lacks(monkeypatch):
    monkeypatch.setattr(drafts, "IDLE_S", 0)
    calls = Mock(call=AsyncMock(), call_once=AsyncMock())
    page = Page(calls, "exercise", MATERIAL, Mock())
    page.attempts += [1, 2]
    asyncio.run(page.drafts.save_soon(MATERIAL.sources, 2))
    saved = calls.call_once.call_args.args[-1].draft

    def audit(draft, numbers):
        view = Mock(attempts=[Mock(number=number) for number in numbers])
        calls.call.side_effect = lambda _step, path, _kind: (
            StoredDraft(draft=draft) if path == DRAFT else view
        )
        return asyncio.run(audit_work([page]))

    assert audit(saved, [1, 2]) == Audit()
    assert audit(None, [1, 2]) == Audit(lost_drafts=1)
    assert audit(Draft(revision="earlier", files={}), [1]) == Audit(lost_drafts=1, lost_attempts=1)
    calls.call.side_effect = RequestFailed(503)
    assert asyncio.run(audit_work([page])) == Audit(unread=1)


@pytest.mark.parametrize(("verdict", "done"), [("overloaded", 1), ("queue_timeout", 1), ("no_worker", 0)])
def test_a_run_is_retried_only_after_a_refusal_for_capacity(monkeypatch, verdict, done):
    monkeypatch.setattr(runs, "BACKOFF_S", 0)
    problem = {"title": "", "status": 503, "detail": "full", "verdict": verdict}
    messages = [{"type": "error", "problem": problem}, {"type": "result"}]
    socket = Mock(receive=AsyncMock(side_effect=map(json.dumps, messages)))
    calls = Calls(Mock(open_socket=lambda _path: nullcontext(socket)), "", Tally(), Random(1))
    asyncio.run(runs.Run(calls, MATERIAL, Mistake.NONE).perform())
    figures = calls.tally.summarize()[Step.RUN]
    assert (figures.done, figures.failed, calls.tally.count_reasons()) == (done, 1 - done, {"503: full": 1})
