"""A gateway on fakes whose store has the lanes of PostgreSQL."""

from contextlib import contextmanager

from twisted.internet.defer import Deferred

from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.work_queue import StoreRequest, WorkQueue
from tests.support.teaching.gradebook_world import GradebookWorld


class LaneWorld(GradebookWorld):
    """Each lane has its real engine, and work can be collected for one transaction."""

    def __init__(self, stores):
        super().__init__(stores[Lane.QUEUE])
        for store in stores.values():
            store.engine.now = lambda local: local
            store.engine.convert_time = lambda moment: moment.unix
        self.gateway.store.do_in = self._do_in
        self.used_lanes = set()
        self._stores = stores
        self._held = None
        self.gateway.store.do_in(Lane.EXTENSION, lambda _store: None)

    def _do_in(self, lane, work):
        done = Deferred()
        request = StoreRequest(work, 0, 0, done.callback)
        self.used_lanes.add(lane)
        if self._held is None:
            self._perform(lane, [request])
        else:
            self._held.setdefault(lane, []).append(request)
        return done

    def _perform(self, lane, requests):
        completions = []
        queue = WorkQueue(self._stores[lane], self.gateway.clock.seconds, completions.extend)
        queue.add(requests)
        queue.run()
        for request, result in completions:
            request.on_result(result)

    @contextmanager
    def batched(self):
        self._held = {}
        yield
        self.gateway.clock.advance(0)
        while self._held:
            self._perform(*self._held.popitem())
            self.gateway.clock.advance(0)
        self._held = None

    def send_together(self, method, path, requests, key=""):
        """Return the statuses of requests, which are pairs of a credential and a body."""
        with self.batched():
            sent = [self.send(method, path, credential, body, key) for credential, body in requests]
        return [self.read(response)[0] for response in sent]
