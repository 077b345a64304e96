"""Follows the start of a cluster's nodes: what each of them prepares, and whether anything still moves."""

from __future__ import annotations

import re
import time
from collections.abc import Callable

from cluster.core.membership.node_metadata import PREPARING
from cluster.java.jdk.artifact_cache import MAKING

STEP_S = 400.0
"""How long a step of a node's start, or a part of it, may take: a little more than the node itself allows."""

_HOW_FAR = re.compile(r" \(((?:part )?\d+(?: of \d+)?)\)$")


class StartWatch:
    """Records what the nodes say while they start.

    A node that fails repeats its steps with each attempt. So only what a node has never said before counts as
    progress, and a host that always fails is not waited for without end.

    Args:
        names: what each node that was started is called.
        patience_s: how long there may be no progress while no node is at a step of its start.
        clock: returns seconds.
    """

    def __init__(
        self, names: dict[int, str], patience_s: float, clock: Callable[[], float] = time.monotonic
    ) -> None:
        self._names = names
        self._patience_s = patience_s
        self._clock = clock
        self._said = dict.fromkeys(names, f"{PREPARING}starting")
        self._known: set[tuple[int, str]] = set()
        self._changed_at = dict.fromkeys(names, clock())
        self._moved_at = clock()

    def hear(self, node: int, said: str | None) -> None:
        """Record what a node says that it lacks or prepares, "" if it serves, None if it does not respond.

        A node that is busy with a step may be too slow to respond, so it counts as still being at that step.
        """
        if said is None:
            said = self._said[node] or "does not answer"
        if said != self._said[node]:
            self._said[node] = said
            self._changed_at[node] = self._clock()
        if (node, said) not in self._known:
            self._known.add((node, said))
            self._moved_at = self._clock()

    def stalled_s(self) -> float:
        """Return for how long nothing has moved if that is too long, else 0."""
        preparing = any(PREPARING in said for said in self._said.values())
        limit = max(STEP_S, self._patience_s) if preparing else self._patience_s
        still = self._clock() - self._moved_at
        return still if still > limit else 0.0

    def is_preparing_jdk(self) -> bool:
        """Whether a node makes files that later starts will find in the cache."""
        steps = {_HOW_FAR.sub("", said).removeprefix(PREPARING) for said in self._said.values()}
        return not steps.isdisjoint(MAKING.values())

    def summary(self) -> str:
        """Return one line with all nodes that don't serve yet; those at the same step share its text."""
        together: dict[str, list[int]] = {}
        for node, said in self._said.items():
            if said:
                together.setdefault(_HOW_FAR.sub("", said), []).append(node)
        parts = []
        for nodes in together.values():
            least_far = min((self._said[node] for node in nodes), key=_numbers).removeprefix(PREPARING)
            parts.append(f"{', '.join(self._names[node] for node in nodes)}: {least_far}")
        return "; ".join(parts)

    def waiting(self) -> list[tuple[int, str, float]]:
        """Return each node that does not serve yet, what it says, and for how many seconds."""
        now = self._clock()
        return [(node, said, now - self._changed_at[node]) for node, said in self._said.items() if said]


def _numbers(said: str) -> list[int]:
    found = _HOW_FAR.search(said)
    return [int(number) for number in re.findall(r"\d+", found[1])] if found else []
