"""Merges the live output of a program's shards (W13)."""

from __future__ import annotations

from collections.abc import Callable

import msgspec

from cluster.wire.messages import DispatchKey, Progressed


class JoinedProgress:
    """Takes the live output of all shards, and passes it on with the numbers that the tests have.

    When a shard restarts, all earlier output is void. What the other shards wrote until then comes with the
    outcome.
    """

    def __init__(self, job: str, watch: Callable[[Progressed], None]) -> None:
        self._job = job
        self._watch = watch
        self._attempts: dict[int, DispatchKey] = {}
        """The latest attempt of each shard, by its first test."""
        self._epoch = 0
        self._attempt = 1
        """The attempt number of the whole program."""

    def forget(self, tests: range) -> None:
        """Note that a shard has ended, so that another with the same first test is no restart."""
        self._attempts.pop(tests.start, None)

    def forward(self, tests: range, progress: Progressed) -> None:
        """Pass on the live output of the shard with these tests."""
        before = self._attempts.get(tests.start)
        if before is not None and before != progress.key:
            self._attempt += 1
        self._attempts[tests.start] = progress.key
        self._epoch = self._epoch or progress.key.epoch
        pieces = tuple(
            msgspec.structs.replace(piece, run=tests[piece.run])
            for piece in progress.pieces
            if piece.run < len(tests)
        )
        key = DispatchKey(self._job, self._epoch, self._attempt)
        self._watch(msgspec.structs.replace(progress, key=key, pieces=pieces))
