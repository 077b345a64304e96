"""Deletes a tenant's exercises and courses, for `gateway.store.tenant_purge`."""

from __future__ import annotations

from collections import Counter

from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.store import courses, exercises
from cluster.teaching.exercise_server.store.deletions import Deletion


def purge_exercises(store: JobStore, tenant: str) -> Counter[str]:
    """Take a step in deleting one exercise, or else one course. It counts 0 until its last step."""
    engine = store.engine
    if own_exercises := exercises.list_all(engine.execute, tenant):
        is_complete = Deletion.of_exercise(own_exercises[0]).take_step(engine)
        return Counter(exercises=int(is_complete))
    if own_courses := courses.list_all(engine.execute, tenant):
        is_complete = Deletion.of_course(own_courses[0]).take_step(engine)
        return Counter(courses=int(is_complete))
    return Counter()
