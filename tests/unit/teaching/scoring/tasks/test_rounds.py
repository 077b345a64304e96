"""Computations with several rounds of tasks."""

import pytest

from cluster.teaching.scoring.tasks.rounds import gather


def count_down(name, rounds):
    received = []
    for left in range(rounds, 0, -1):
        received += yield [f"{name}{at}" for at in range(left)]
    return received


def test_gather_joins_rounds_and_gives_each_computation_its_own_results():
    rounds = gather([count_down("a", 1), count_down("b", 0), count_down("c", 2)])
    assert next(rounds) == ["a0", "c0", "c1"]
    assert rounds.send([1, 2, 3]) == ["c0"]
    with pytest.raises(StopIteration) as end:
        rounds.send([4])
    assert end.value.value == [[1], [], [2, 3, 4]]
