"""Leaders and runs, as read from the nodes' logs."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.core.effects import Log
from cluster.tools.drill import history
from cluster.tools.drill.audit import Outage
from tests.support.core.express_scene import ExpressScene
from tests.support.drill import judged


@pytest.mark.parametrize(("verdict", "reruns"), [("missing_uploads", 0), ("internal_error", 0), ("ok", 1)])
def test_run_after_a_missing_upload_or_a_host_fault_is_no_duplicate(verdict: str, reruns: int) -> None:
    running = "running job 0123abcd, attempt 1, epoch 1"
    lines = [(1.0, 1, running), (1.1, 1, f"finished job 0123abcd: {verdict}"), (1.2, 1, running)]
    found = history.parse(lines)
    assert (len(found.reruns()), found.runs[-1].at) == (reruns, 1.2)


class LoggedScene(ExpressScene):
    """Keeps the log of worker 1, with job names as long as real ones."""

    def __init__(self):
        self.lines = []
        super().__init__()

    def _perform_one(self, source, effect):
        if source == 1 and isinstance(effect, Log):
            text = effect.text.removeprefix("1: ")
            self.lines.append((self.now, 1, text.replace("job ", "job 0000000")))
        return super()._perform_one(source, effect)


def test_t3_run_after_an_express_run_is_no_duplicate_but_a_further_one_is() -> None:
    scene = LoggedScene()
    scene.send(4)
    handed_back = scene.send(2)
    scene.advance(8)
    assert len(handed_back.starts) == 2
    assert history.parse(scene.lines).reruns() == []
    further = (9.0, 2, "running job 00000001, attempt 3, epoch 1")
    assert len(history.parse([*scene.lines, further]).reruns()) == 1


def test_leaders_and_runs_are_parsed_from_logs(tmp_path: Path) -> None:
    log = tmp_path / "log"
    log.mkdir()
    (log / "verbose.log").write_text(
        "2026-01-01T00:00:01.000Z 3: leading epoch 4\n"
        "2026-01-01T00:00:01.500Z 3: -> 2 Gossip job leading epoch\n"
        "2026-01-01T00:00:02.000Z 3: job 0123abcd assigned to node 2, attempt 1, epoch 4\n"
        "2026-01-01T00:00:05.000Z 3: no longer leading epoch 4: stopping\n"
        "half a line"
    )
    (log / "verbose.log.1").write_text(
        "2026-01-01T00:00:00.500Z 3: running job 0123abcd, attempt 1, epoch 3\n"
    )
    found = history.read([tmp_path])
    assert [(r.node, r.epoch, r.end and r.end - r.begin) for r in found.terms] == [(3, 4, 4.0)]
    assert [(a.job, a.node) for a in found.assigned] == [("0123abcd", 3)]
    assert [(run.job, run.node) for run in found.runs] == [("0123abcd", 3)]
    assert found.reruns() == []


def test_only_the_lines_after_a_size_and_a_time_are_read(tmp_path: Path) -> None:
    (tmp_path / "log").mkdir()
    file = tmp_path / "log" / "verbose.log"
    old = "1970-01-01T00:00:09.000Z 3: job 0123abcd assigned to node 2, attempt 1, epoch 4\n"
    file.write_text(
        f"{old}1970-01-01T00:00:01.000Z 3: job 0123abcd cancelled by its client\n"
        "1970-01-01T00:00:02.000Z 3: lost the connection to worker 2, which has 1 jobs\n"
        "1970-01-01T00:00:03.000Z 3: job 0123abcd assigned to node 4, attempt 2, epoch 17\n"
        "1970-01-01T00:00:04.000Z 3: job 0123abcd cancelled by its client\n"
    )
    found = history.read([tmp_path], {file: len(old)}, since=2.0005)
    assert found.assigned == (history.Start("0123abcd", 3, 3.0, (17, 2), worker=4),)
    assert (found.worker_losses, found.cancellations) == ((2.0,), (4.0,))
    assert history.read([tmp_path], utc_offset=0.5).cancellations == (0.5, 3.5)


def test_runs_of_one_job_are_paired_in_assignment_order() -> None:
    sent = ((3, 30.0, (2, 1)), (1, 40.0, (1, 1)), (2, 20.0, (1, 2)))
    runs = tuple(history.Start("aa", node, at, assignment) for node, at, assignment in sent)
    pairs = history.History((), (), runs).reruns()
    assert [(first.node, second.node) for first, second in pairs] == [(1, 2), (2, 3)]


def test_paused_worker_may_run_a_stale_assignment() -> None:
    late = history.Start("aa", 1, 15, (3, 1))
    logs = history.History((), (), (late, history.Start("aa", 2, 12, (3, 2))))
    assert judged(outages=[Outage(1, "SIGSTOP", 10.0, 15.0)], logs=logs).violations == ()
    assert judged(outages=[Outage(2, "SIGSTOP", 10.0, 15.0)], logs=logs).violations
