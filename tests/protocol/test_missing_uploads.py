"""A worker's request for uploads is routine, although it travels as `internal_error`."""

import pytest

from cluster.config import WorkSettings
from cluster.core.events import RunFinished
from cluster.wire.jobs import JobResult, Verdict
from tests.support.core.world import World


@pytest.mark.parametrize(("missing", "name"), [(("a" * 64,), "missing_uploads"), ((), "internal_error")])
def test_worker_leader_and_gateway_log_missing_uploads_by_their_own_name(missing, name):
    world = World(3, seed=4, work=WorkSettings(retries_max=0))
    assert world.run_until(world.settled, 20)
    asked = world.ask("sleep 5")
    assert world.run_until(world.busy, 2)
    (worker,) = world.busy()
    (job,) = world.incarnations[worker].running
    world.feed(worker, RunFinished(job, JobResult(Verdict.INTERNAL_ERROR, missing=missing)))
    assert world.run_until(world.answered(asked), 2)
    ends = [text for _at, _node, text in world.logs if "finished" in text or "answered" in text]
    assert [text.rpartition(": ")[2] for text in ends] == [name] * 3
