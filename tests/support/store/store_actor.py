"""Random work of one gateway, for the model test of the store.

As a script, it runs with the source of the last release:
`python store_actor.py ADDRESS NODE` waits for a line, and prints its history as JSON.
"""

import json
import random
import sys
import time

from cluster.config import GatewaySettings
from cluster.gateway.store import records
from cluster.gateway.store.postgres import PostgresEngine
from cluster.gateway.store.postgres_connection import PostgresConnection
from cluster.gateway.store.store import JobStore
from cluster.gateway.store.work_queue import StoreRequest, WorkQueue
from cluster.wire.jobs import JobResult, Program, Source, Verdict

SETTINGS = GatewaySettings(jobs_max=48)
SHARES = {"ann": 1, "bob": 3}
KEYS = 10
"""With the pending jobs, the ended ones that have keys fit the store, so that none is evicted."""
STEPS = 60
SPEC = records.JobSpec(Program((Source("", "x"),)))
RESULT = records.StoredResult(JobResult(Verdict.OK))


def perform_once(store, work):
    """Return the result of work that outwaits all lost connections."""
    completions = []
    queue = WorkQueue(store, time.monotonic, completions.extend)
    requests = [StoreRequest(work, time.monotonic(), 120, print)]
    while not completions:
        queue.add(requests)
        queue.run()
        requests = []
    ((_request, result),) = completions
    if hasattr(result, "raiseException"):
        result.raiseException()
    return result


def increment_counter(store):
    """Stands for a change by an extension: it is lost unless the transactions exclude each other."""
    ((number,),) = store.engine.execute("SELECT number FROM counter")
    store.engine.execute("UPDATE counter SET number = ?", (number + 1,))
    return number


class Actor:
    """A gateway of this release, or of an earlier one."""

    def __init__(self, node, queue, extension):
        self._node = node
        self._queue = queue
        self._extension = extension
        self._random = random.Random(node)
        self._known = ["unknown"]
        perform_once(queue, lambda store: store.engine.renew())

    def run(self):
        """Return what the store has acknowledged, each step with its position among those of all gateways."""
        history = []
        for step in range(STEPS):
            operation, argument = self._choose(step)

            def work(store, operation=operation, argument=argument):
                result = getattr(self, operation)(store, argument)
                ((position,),) = store.engine.execute("SELECT nextval('positions')")
                return {"position": position, "operation": operation, "argument": argument, "result": result}

            entry = perform_once(self._queue, work)
            history.append(
                entry | {"node": self._node, "counter": perform_once(self._extension, increment_counter)}
            )
            if operation in {"add", "claim"}:
                self._known += filter(None, entry["result"])
        return history

    def _choose(self, step):
        choose = self._random.choice
        operation = choose(["add"] * 4 + ["claim", "end"] * 3 + ["delete", "requeue", "expire"])
        count = self._random.randint(1, 8)
        if operation == "add":
            keys = [f"key {number}" for number in range(KEYS)] + [""] * KEYS
            return operation, [
                (f"{self._node}-{step}-{number}", choose(list(SHARES)), choose(keys))
                for number in range(count)
            ]
        if operation == "claim":
            return operation, count
        return operation, self._random.choices(self._known[-16:], k=count)

    def add(self, store, jobs):
        new = [records.NewJob(name, tenant, SHARES[tenant], key, "", 0.0, SPEC) for name, tenant, key in jobs]
        return [getattr(record, "id", None) for record in self._add_all(store, new)]

    def claim(self, store, count):
        return [claimed.record.id for claimed in store.claim(count, 10**9, {}).jobs]

    def end(self, store, names):
        """Jobs without keys expire at once."""
        is_stored = self._end_all(store, names)
        store.engine.execute("UPDATE jobs SET ended = 0 WHERE ended IS NOT NULL AND key IS NULL")
        return is_stored

    def delete(self, store, names):
        store.delete_all(names, 0)

    def requeue(self, store, names):
        for name in names:
            store.requeue(name, 1)

    def expire(self, store, _names):
        store.engine.execute("UPDATE jobs SET ended = 0 WHERE ended IS NOT NULL")

    def _add_all(self, store, jobs):
        return store.add_all([records.Addition(job, 0, 1000) for job in jobs])

    def _end_all(self, store, names):
        return store.end_all([records.Ending(name, RESULT, 0) for name in names])


def main(address, node):
    from cluster.gateway.store.postgres_exercises import ExercisesEngine  # the last release's name

    connection = PostgresConnection(address, time.monotonic, sys.stderr.write)
    store = JobStore(PostgresEngine(connection, SETTINGS, "demo", int(node)))
    extension = JobStore(ExercisesEngine(connection.clone(), SETTINGS, "demo", int(node)))
    actor = Actor(int(node), store, extension)
    print("ready", flush=True)
    sys.stdin.readline()
    print(json.dumps(actor.run()))


if __name__ == "__main__":
    main(*sys.argv[1:])
