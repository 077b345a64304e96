"""The resource that a rehearsal blames."""

import pytest

from cluster.teaching.rehearsal.figures import Audit, Report, SceneFigures, Shortage, find_shortages
from cluster.teaching.rehearsal.report import format_page
from cluster.teaching.rehearsal.scenes import Plan, Scene
from cluster.teaching.rehearsal.tally import Step, StepFigures

QUICK = dict.fromkeys(Step, StepFigures(done=100, p95_s=0.3))
SLOW = StepFigures(done=100, p95_s=40)
REFUSED = StepFigures(done=100, refusals=50, p95_s=0.3)


@pytest.mark.parametrize(
    ("steps", "fields", "expected"),
    [
        ({}, {}, []),
        ({}, {"gateway_lag_s": 0.1}, []),
        ({Step.FAULTY_RUN: SLOW, Step.FAULTY_GRADE: SLOW}, {}, []),
        ({Step.DRAFT: SLOW, Step.GRADE: SLOW}, {"gateway_lag_s": 3}, [Shortage.GATEWAY_CPU]),
        ({Step.PAGE: SLOW}, {"own_lag_s": 1, "gateway_lag_s": 2}, [Shortage.OWN_CPU]),
        ({Step.PAGE: SLOW}, {}, [Shortage.NETWORK]),
        ({Step.DRAFT: SLOW}, {}, [Shortage.STORE]),
        ({Step.GRADE: SLOW}, {}, [Shortage.SLOTS]),
        ({Step.DRAFT: SLOW, Step.GRADE: StepFigures(p95_s=400)}, {}, [Shortage.STORE, Shortage.SLOTS]),
        ({Step.RUN: REFUSED}, {"queue_s": 9}, [Shortage.SLOTS]),
        ({Step.RUN: REFUSED}, {}, [Shortage.LIMIT]),
        ({Step.RUN: REFUSED}, {"has_lost_leader": True}, [Shortage.LEADER]),
        ({Step.CHECK: REFUSED}, {}, [Shortage.ANALYZERS]),
        ({Step.COMPLETION: StepFigures(omitted=50)}, {}, [Shortage.ANALYZERS]),
    ],
)
def test_the_slow_or_refused_steps_show_what_ran_out(steps, fields, expected):
    scene = SceneFigures(scene=Scene.WORK, seconds=60, steps=QUICK | steps, **fields)
    assert list(find_shortages(scene)) == expected


def test_the_page_has_times_lost_work_refusals_and_shortages():
    scene = SceneFigures(
        scene=Scene.RUN,
        seconds=9,
        steps={Step.RUN: REFUSED},
        reasons={"503: full": 50},
        shortages=(*Shortage,),
    )
    page = format_page(Report(Plan(100), [scene], Audit(lost_drafts=1), None))
    assert "| run | run | 100 | 0 | 0 | 50 | 0.00 | 0.30 |" in page
    assert "Lost drafts: 1." in page
    assert "- run, 50 times: 503: full" in page
    assert "- run: the workers' slots." in page
