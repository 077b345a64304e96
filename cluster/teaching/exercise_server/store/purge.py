"""Deletes a tenant's exercises, courses and drafts, for `gateway.store.tenant_purge`."""

from __future__ import annotations

from collections import Counter

from cluster.gateway.store.store import JobStore
from cluster.teaching.exercise_server.store import courses, exercises, folder_drafts
from cluster.teaching.exercise_server.store.deletions import Deletion


def purge_exercises(store: JobStore, tenant: str) -> Counter[str]:
    """Take a step in deleting one exercise, course or draft. It counts 0 until its last step."""
    engine = store.engine
    if own_exercises := exercises.list_all(engine.execute, tenant):
        is_complete = Deletion.of_exercise(own_exercises[0]).take_step(engine)
        return Counter(exercises=int(is_complete))
    if own_courses := courses.list_all(engine.execute, tenant):
        is_complete = Deletion.of_course(own_courses[0]).take_step(engine)
        return Counter(courses=int(is_complete))
    if own_drafts := folder_drafts.list_all(engine.execute, tenant):
        folder_drafts.delete(engine.execute, tenant, own_drafts[0].id)
        return Counter(drafts=1)
    return Counter()
