"""Finds the restrictions that cost a program points, by running it without them.

For example, a submission calls `Files.move`, and has 0 of 10 points:

1. The plain run earns 10 points. If it earned no more than 0, the comparison would end here.
2. A protected run that lifts every restriction which may have touched the submission earns 10 too.
3. Further runs lift fewer of them, and show that `Files.move` alone is enough.
4. The runs with and without `Files.move` are repeated, because a flaky test differs between any two runs.

If step 2 gains nothing, the cause is protection as a whole.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

from cluster.teaching.scoring.model.restrictions import PROTECTION, Difference, Restriction, Touch
from cluster.teaching.scoring.plain_run.trials import Trial
from cluster.teaching.scoring.tasks.rounds import Rounds, gather

ALWAYS = False
"""Tests set this to give each submission the plain run, and so to find a restriction that leaves no touch."""

REPEATS = 2
"""Further runs of both sides. A test that passes every second time then causes a doubt in 1 of 64 cases."""

TRIALS_MAX = 50
"""Runs of one program after which the search ends, and the remaining restrictions all count as causes."""


class Measurement(NamedTuple):
    """The result of one trial."""

    points: float
    touches: Sequence[Touch]


class Comparison:
    """Compares the runs of one program.

    Args:
        measure: runs the program. The trial names only what is lifted beyond the restricted run.
        first: the result of the restricted run.
        is_refused: whether the teacher has decided to keep the lower points despite a restriction.
    """

    def __init__(
        self,
        measure: Callable[[Trial], Rounds[Measurement]],
        first: Measurement,
        points_max: float,
        is_refused: Callable[[Restriction], bool] = lambda _restriction: False,
    ) -> None:
        self._measure = measure
        self._points = first.points
        self._points_max = points_max
        self._is_refused = is_refused
        self._touches = {touch.restriction: touch for touch in first.touches}
        self._known = {Trial(): first.points}

    def run(self) -> Rounds[list[Difference]]:
        """Return the evidence for each restriction that changes points, unless the teacher has decided."""
        has_lost = self._points < self._points_max
        if has_lost and (self._touches or ALWAYS) and (losses := (yield from self._find_losses())):
            return losses
        gains = []
        for restriction, touch in [*self._touches.items()]:
            if touch.may_help and self._points and not self._is_refused(restriction):
                trial = Trial(frozenset([restriction]))
                if (yield from self._run(trial)) < self._points:
                    gains += yield from self._confirm([restriction], trial)
        return gains

    def _find_losses(self) -> Rounds[list[Difference]]:
        plain = Trial(frozenset(self._touches), is_plain=True)
        if (yield from self._run(plain)) <= self._points:
            return []
        best = yield from self._lift_all()
        if best > self._points:
            causes = yield from self._drop_flaky((yield from self._find_causes(best)))
            trial = Trial(frozenset(causes))
        elif (yield from self._is_decided()):
            return []
        else:
            causes, trial = [PROTECTION], plain
        return (yield from self._confirm(causes, trial))

    def _run(self, trial: Trial) -> Rounds[float]:
        """Return the points of a trial, and note the restrictions that it meets."""
        if trial not in self._known:
            result = yield from self._measure(trial)
            self._known[trial] = result.points
            for touch in result.touches:
                if touch.is_seen and not self._touches.setdefault(touch.restriction, touch).is_seen:
                    self._touches[touch.restriction] = touch
        return self._known[trial]

    def _list_liftable(self, *, with_refused: bool = False) -> list[Restriction]:
        liftable = (each for each in self._touches if each != PROTECTION)
        return [each for each in liftable if with_refused or not self._is_refused(each)]

    def _lift_all(self, *, with_refused: bool = False) -> Rounds[float]:
        """Return the points without the restrictions. Behind one of them, a program may meet another."""
        while True:
            lifted = self._list_liftable(with_refused=with_refused)
            points = yield from self._run(Trial(frozenset(lifted)))
            if self._list_liftable(with_refused=with_refused) == lifted:
                return points

    def _is_decided(self) -> Rounds[bool]:
        """Whether a refused restriction explains the points of the plain run."""
        seen = (each for each, touch in self._touches.items() if touch.is_seen)
        if any(map(self._is_refused, [PROTECTION, *seen])):
            return True
        return (yield from self._lift_all(with_refused=True)) > self._points

    def _find_causes(self, target: float) -> Rounds[list[Restriction]]:
        """Return restrictions whose lifting earns the target, and of which none can stay."""

        def suffices(lifted: Iterable[Restriction]) -> Rounds[bool]:
            return (
                len(self._known) < TRIALS_MAX and (yield from self._run(Trial(frozenset(lifted)))) >= target
            )

        def reduce(lifted: list[Restriction], others: list[Restriction]) -> Rounds[list[Restriction]]:
            """Return those of the `others` that are needed beside `lifted`, by bisection."""
            if (yield from suffices(lifted)):
                return []
            if len(others) == 1:
                return others
            head, tail = others[: len(others) // 2], others[len(others) // 2 :]
            of_tail = yield from reduce(lifted + head, tail)
            return (yield from reduce(lifted + of_tail, head)) + of_tail

        candidates = self._list_liftable()
        seen = [each for each in candidates if self._touches[each].is_seen]
        return (yield from reduce([], seen if (yield from suffices(seen)) else candidates))

    def _drop_flaky(self, causes: list[Restriction]) -> Rounds[list[Restriction]]:
        """Return the causes without those that only seemed needed, because a flaky test failed with them."""
        for cause in [*causes]:
            others = [each for each in causes if each != cause]
            if not others or len(self._known) >= TRIALS_MAX:
                break
            if not (yield from self._differ(Trial(frozenset(others)), Trial(frozenset(causes)))):
                causes = others
        return causes

    def _differ(self, *trials: Trial) -> Rounds[bool]:
        """Whether one of two trials earns more than the other in all their repeated runs."""
        sides = [[trial._replace(repeat=at) for at in range(REPEATS + 1)] for trial in trials]
        yield from gather([self._run(each) for side in sides for each in side])
        one, other = ([self._known[each] for each in side] for side in sides)
        return min(one) > max(other) or min(other) > max(one)

    def _confirm(self, causes: Sequence[Restriction], trial: Trial) -> Rounds[list[Difference]]:
        """Return the differences, if the trial differs reliably from the restricted run."""
        if not (yield from self._differ(Trial(), trial)):
            return []
        differences = []
        for cause in causes:
            touches = self._touches.values() if cause == PROTECTION else [self._touches[cause]]
            lines = tuple(line for touch in touches for line in touch.lines)
            differences.append(Difference(cause, lines, self._points, self._known[trial], self._points_max))
        return differences
