"""The questions about a class list grow linearly, even if all students have one name."""

import pytest

from cluster.teaching.scoring.gradebook.student_identity import NAMESAKES_MAX, Entry, reconcile

COUNT = 300


@pytest.mark.parametrize(("answer", "each"), [(None, NAMESAKES_MAX), (False, NAMESAKES_MAX), (True, 1)])
def test_entry_is_compared_with_a_bounded_number_of_namesakes(answer, each):
    asked = []
    entries = [Entry(f"new{number}", "Ann Lee") for number in range(COUNT)]
    known = {f"old{number}": "Ann Lee" for number in range(COUNT)}
    matches = reconcile(entries, known, lambda change: asked.append(change) or answer)
    assert (len(asked), len({*matches.values()})) == (each * COUNT, COUNT if answer else 0)
    assert all(change.is_ambiguous for change in asked)
