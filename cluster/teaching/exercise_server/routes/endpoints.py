"""The base of the classes that declare the routes of teachers."""

from __future__ import annotations

from collections.abc import Callable

import attrs

from twisted.web.server import Request

from cluster.gateway.problems import Reply
from cluster.gateway.routes.context import RouteContext
from cluster.teaching.exercise_server.readers.pool import Readers
from cluster.teaching.exercise_server.service.catalog import Catalog
from cluster.teaching.exercise_server.service.queue import AttemptQueue
from cluster.teaching.exercise_server.service.runner import Runner
from cluster.teaching.exercise_server.service.students import Students
from cluster.teaching.exercise_server.service.teachers import Scope, Teacher, Teachers

ROW_BYTES = 500
"""The size of the work on one student's row, for `offload`."""

Rendering = tuple[int, Callable[[], Reply]]
"""The size of the work that remains after the transaction, and that work."""


@attrs.frozen
class TeacherEndpoints:
    """The services of exercises. Checks have readers of their own, so that no short task waits for one."""

    _context: RouteContext
    _teachers: Teachers
    _students: Students
    _catalog: Catalog
    _runner: Runner
    _queue: AttemptQueue
    _readers: Readers
    _checkers: Readers

    async def _render(
        self,
        request: Request,
        teacher: Teacher,
        exercise: str,
        read: Callable[[Scope], Rendering],
        course: str = "",
    ) -> Reply:
        """Read an exercise in a snapshot, and write the response outside the transaction."""
        rendering = await self._teachers.on_exercise(teacher, exercise, read, course, is_reading=True)
        return await self._context.offload(request, *rendering)
