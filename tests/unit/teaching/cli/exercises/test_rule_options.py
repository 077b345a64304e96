"""The description of an exercise's rules."""

from datetime import UTC, datetime

from cluster.teaching.api.exercises import Rules
from cluster.teaching.cli.exercises.rule_options import describe_rules
from cluster.teaching.scoring.gradebook.change_warnings import check_deadline, list_loopholes


def test_deadline_is_shown_to_the_second_and_a_past_one_gets_a_warning():
    deadline = datetime(2027, 1, 15, 23, 59, tzinfo=UTC)
    assert describe_rules(Rules(deadline=deadline)).startswith("deadline 2027-01-15 23:59:00 UTC")
    assert check_deadline(deadline, deadline) == []
    assert "is in the past" in check_deadline(deadline, deadline.replace(second=1))[0]
    assert "The end of late work" in check_deadline(deadline, deadline.replace(second=1), is_late=True)[0]


def test_rules_that_undo_each_other_get_a_warning():
    early, late = (datetime(2027, 1, day, tzinfo=UTC) for day in (1, 2))
    leaking = Rules(practice=True, attempts=1, reveal=early, deadline=late)
    assert len(list_loopholes(leaking, leaking)) == 2
    safe = Rules(attempts=1, reveal=late, deadline=late)
    assert list_loopholes(safe, safe) == []
    assert list_loopholes(Rules(reveal=early, deadline=late), Rules(reveal=early, deadline=early)) == []
