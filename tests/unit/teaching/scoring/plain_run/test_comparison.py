"""The search for the restrictions that change a program's points, with a function in place of the runs."""

import random

import pytest

from cluster.teaching.scoring.model.restrictions import PROTECTION, Kind, Restriction, Touch
from cluster.teaching.scoring.plain_run import comparison
from cluster.teaching.scoring.plain_run.comparison import Comparison, Measurement
from cluster.teaching.scoring.plain_run.trials import Trial

MOVE = Restriction(Kind.API, "java.nio.file.Files.move")
REFLECTION = Restriction(Kind.API, "reflection")
LINK = Restriction(Kind.OWN, "Link.java")
FILES = [Restriction(Kind.READ, f"{number}.txt") for number in range(40)]
WITHHELD = [Touch(each, is_seen=False) for each in FILES]


def compare(points, touches, refused=(), further=lambda _trial: ()):
    """Return the points either way by restriction, and the trials that ran."""
    trials = []

    def measure(trial):
        trials.append(trial)
        yield []
        return Measurement(points(trial), further(trial))

    rounds = Comparison(measure, Measurement(points(Trial()), touches), 10, refused.__contains__).run()
    try:
        while True:
            rounds.send([] if trials else None)
    except StopIteration as end:
        return {each.restriction: (each.points, each.other_points) for each in end.value}, trials


def needs(*restrictions):
    return lambda trial: 10 if trial.is_plain or trial.lifted.issuperset(restrictions) else 4


def test_nothing_runs_without_a_touch_or_with_all_points():
    assert compare(needs(MOVE), []) == ({}, [])
    assert compare(needs(), [Touch(MOVE), Touch(LINK)]) == ({}, [])


def test_a_wrong_submission_costs_one_plain_run():
    found, trials = compare(lambda _trial: 4, [Touch(MOVE), *WITHHELD])
    assert (found, [each.is_plain for each in trials]) == ({}, [True])


def test_only_the_restriction_that_costs_points_is_reported():
    found, _trials = compare(needs(MOVE), [Touch(REFLECTION), Touch(MOVE), *WITHHELD])
    assert found == {MOVE: (4, 10)}


@pytest.mark.parametrize("seed", range(20))
def test_files_are_found_without_any_fact_of_the_run(seed):
    needed = random.Random(seed).sample(FILES, 1 + seed % 3)
    found, trials = compare(needs(*needed), WITHHELD)
    assert found == dict.fromkeys(needed, (4, 10))
    assert len(trials) == len(set(trials)) < comparison.TRIALS_MAX


def test_a_restriction_behind_another_is_found():
    found, _trials = compare(
        needs(MOVE, FILES[0]), [Touch(MOVE)], further=lambda trial: [Touch(FILES[0])] * (MOVE in trial.lifted)
    )
    assert found.keys() == {MOVE, FILES[0]}


def test_the_points_of_the_plain_run_are_not_promised():
    found, _trials = compare(lambda trial: 10 if trial.is_plain else 4 + 2 * len(trial.lifted), [Touch(MOVE)])
    assert found == {MOVE: (4, 6)}


def test_a_gain_that_no_restriction_explains_is_due_to_protection():
    found, _trials = compare(needs(REFLECTION), [Touch(MOVE)])
    assert found == {PROTECTION: (4, 10)}


def test_a_forced_plain_run_needs_no_touch(monkeypatch):
    monkeypatch.setattr(comparison, "ALWAYS", True)
    assert compare(needs(MOVE), [])[0] == {PROTECTION: (4, 10)}


@pytest.mark.parametrize("refused", [MOVE, FILES[3]])
def test_a_refused_restriction_explains_the_plain_run(refused):
    assert compare(needs(refused), [Touch(MOVE), *WITHHELD], [refused])[0] == {}


def test_a_refusal_does_not_hide_another_cause():
    def points(trial):
        return 10 if trial.is_plain else 3 * len(trial.lifted)

    assert compare(points, [Touch(MOVE), Touch(REFLECTION)], [MOVE])[0] == {REFLECTION: (0, 3)}


@pytest.mark.parametrize("flaky", [Trial(repeat=2), Trial(frozenset([MOVE]), repeat=1)])
def test_a_flaky_test_is_no_difference(flaky):
    steady = needs(MOVE)
    found, _trials = compare(lambda each: 14 - steady(each) if each == flaky else steady(each), [Touch(MOVE)])
    assert found == {}


def test_a_flaky_test_adds_no_cause_to_a_real_one():
    def points(trial):
        return needs(MOVE)(trial) - (trial == Trial(frozenset([MOVE])))

    assert compare(points, [Touch(REFLECTION), Touch(MOVE)])[0].keys() == {MOVE}


def test_the_search_is_bounded():
    found, trials = compare(needs(*FILES), WITHHELD)
    assert found.keys() == set(FILES)
    assert len(trials) <= comparison.TRIALS_MAX + 2 * comparison.REPEATS


def test_a_class_that_is_locked_by_a_guess_must_not_earn_points_silently():
    def points(trial):
        return 3 if LINK in trial.lifted else 10

    assert compare(points, [Touch(LINK, may_help=True)])[0] == {LINK: (10, 3)}
    assert compare(points, [Touch(LINK, may_help=True)], [LINK]) == ({}, [])
