"""The workload with endless loops and compile errors."""

from collections import Counter
from types import SimpleNamespace

import pytest

from cluster.errors import Unavailable
from cluster.tools import load_driver
from cluster.tools.bench import mistakes
from cluster.tools.bench.student_loops import UNPROVABLE
from cluster.wire.jobs import Verdict


def read_verdict(submission):
    if "loop" in submission.source:
        return Verdict.TIME_LIMIT
    return Verdict.OK if "println" in submission.source else Verdict.COMPILE_ERROR


def test_submissions_differ_and_have_the_stated_shares_at_any_count():
    verdicts = {}
    mistakes.measure(lambda one: verdicts.setdefault(one.source, read_verdict(one)), 81, 4, 2)
    assert Counter(verdicts.values()) == {Verdict.OK: 65, Verdict.COMPILE_ERROR: 30, Verdict.TIME_LIMIT: 5}
    assert sum(UNPROVABLE in source for source in verdicts) == 1


def test_rate_counts_all_submissions_and_p95_only_the_right_ones(monkeypatch):
    durations = {Verdict.OK: 1, Verdict.COMPILE_ERROR: 2, Verdict.TIME_LIMIT: 15}
    spent = []
    monkeypatch.setattr(load_driver, "time", SimpleNamespace(perf_counter=lambda: sum(spent)))

    def judge(submission):
        verdict = read_verdict(submission)
        spent.append(durations[verdict])
        return verdict

    assert mistakes.measure(judge, 20, 1, 1) == mistakes.Measurement(20, 0.5, 1)


@pytest.mark.parametrize("misjudged", [Verdict.OK, Verdict.COMPILE_ERROR, Verdict.TIME_LIMIT])
def test_a_wrong_verdict_ends_the_measurement(misjudged):
    def judge(submission):
        verdict = read_verdict(submission)
        return Verdict.INTERNAL_ERROR if verdict is misjudged else verdict

    with pytest.raises(Unavailable, match=f"internal_error instead of {misjudged.value}"):
        mistakes.measure(judge, 20, 4, 2)
