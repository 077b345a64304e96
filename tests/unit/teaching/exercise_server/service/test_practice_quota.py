"""Endless loops do not use up the places of practice submissions."""

from contextlib import ExitStack

import pytest

from cluster.errors import Unavailable
from cluster.teaching.exercise_server.service.practice_quota import PRACTICE_MAX, PracticeQuota


def test_long_submission_frees_its_place():
    quota = PracticeQuota()
    with ExitStack() as held:
        for _each in range(PRACTICE_MAX // 2):
            on_long = held.enter_context(quota.hold("class", 100))
        on_long()
        held.enter_context(quota.hold("class", 100))
        with pytest.raises(Unavailable):
            held.enter_context(quota.hold("class", 100))
