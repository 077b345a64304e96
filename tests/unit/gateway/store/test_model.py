"""Several gateways at once, whose connections are cut at random, behave as one simple queue."""

import json
import os
import random
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import attrs
import psycopg
import pytest

from cluster.core.shared.quota import admits
from cluster.gateway.store import postgres_connection
from cluster.gateway.store.admission import STEP
from cluster.gateway.store.lanes import Lane
from tests.support.releases import LAST, RELEASES, source_of
from tests.support.store import store_actor
from tests.support.store.database_proxy import proxied
from tests.support.store.postgres import needed
from tests.support.store.postgres_store import lanes_fixture  # noqa: F401 (fixture)
from tests.support.store.store_actor import SETTINGS, SHARES, Actor

pytestmark = [pytest.mark.exhaustive, needed]

CUT_PROBABILITY = 0.02


@attrs.define
class PendingJob:
    tenant: str
    turn: int
    owner: int | None = None


class Model:
    """The queue's rules for one job at a time, without a database."""

    def __init__(self):
        self.pending = {}
        self.keys = {}
        self.clock = 0

    def add(self, _node, jobs):
        return [self._add(*job) for job in jobs]

    def _add(self, name, tenant, key):
        if key in self.keys:
            return self.keys[key]
        turns = [job.turn + STEP // SHARES[tenant] for job in self.pending.values() if job.tenant == tenant]
        if not admits(SETTINGS.jobs_max, len(self.pending), len(turns)):
            return None
        self.pending[name] = PendingJob(tenant, max([self.clock, *turns]))
        if key:
            self.keys[key] = name
        return name

    def claim(self, node, count):
        queued = [name for name, job in self.pending.items() if job.owner is None]
        names = sorted(queued, key=lambda name: self.pending[name].turn)[:count]
        for name in names:
            self.pending[name].owner = node
            self.clock = max(self.clock, self.pending[name].turn)
        return names

    def end(self, node, names):
        return [self._owns(node, name) and bool(self.pending.pop(name)) for name in names]

    def delete(self, _node, names):
        for name in names:
            self.pending.pop(name, None)

    def requeue(self, node, names):
        for name in names:
            if self._owns(node, name):
                job = self.pending[name]
                job.owner = None
                job.turn = max(job.turn, self.clock + STEP)

    def expire(self, _node, _names):
        self.keys = {key: name for key, name in self.keys.items() if name in self.pending}

    def _owns(self, node, name):
        return name in self.pending and self.pending[name].owner == node


def start_earlier_gateway(stack, server, release):
    """Return a function that lets a gateway of a release work, and returns its history."""
    command = [sys.executable, "-P", store_actor.__file__, server.address, "9"]
    environment = os.environ | {"PYTHONPATH": str(source_of(RELEASES[release]))}
    process = subprocess.Popen(command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    stack.enter_context(process)
    assert process.stdout.readline() == b"ready\n"
    return lambda: json.loads(process.communicate(b"\n")[0])


@pytest.mark.parametrize("earlier", [pytest.param("", id="this release"), LAST])
def test_each_acknowledged_step_has_the_result_of_the_model(lanes, server, monkeypatch, earlier):
    monkeypatch.setattr(postgres_connection, "BACKOFF_S", 0)
    chance = random.Random(0)
    with ExitStack() as stack:
        admin = stack.enter_context(psycopg.connect(server.address, autocommit=True))
        admin.execute("CREATE SEQUENCE positions; CREATE TABLE counter AS SELECT 0 AS number")
        proxy = stack.enter_context(proxied(server))
        runs = [start_earlier_gateway(stack, server, earlier)] if earlier else []
        gateways = {node: lanes(node, proxy.address, SETTINGS).stores for node in range(3)}
        runs += [
            Actor(node, stores[Lane.QUEUE], stores[Lane.EXTENSION]).run for node, stores in gateways.items()
        ]
        proxy.should_cut = lambda: chance.random() < CUT_PROBABILITY
        history = []
        with ThreadPoolExecutor(len(runs)) as threads:
            for steps in threads.map(lambda run: run(), runs):
                history += steps
        proxy.should_cut = lambda: False

        model = Model()
        for step in sorted(history, key=lambda step: step["position"]):
            assert getattr(model, step["operation"])(step["node"], step["argument"]) == step["result"], step
        rows = admin.execute(
            "SELECT id, tenant, turn, node FROM jobs LEFT JOIN sent ON job = seq"
            " LEFT JOIN gateways USING (owner) WHERE ended IS NULL"
        )
        assert {name: PendingJob(*row) for name, *row in rows} == model.pending
        assert sorted(step["counter"] for step in history) == list(range(len(history)))
        assert any(None in step["result"] for step in history if step["operation"] == "add"), (
            "no quota was full"
        )
        assert proxy.cuts > 10
        for stores in gateways.values():
            stores[Lane.QUEUE].validate()
