"""The credentials and parameters that several routes of exercises declare."""

from __future__ import annotations

from functools import partial

from cluster.api.receipts import RECEIPT
from cluster.gateway.auth.audience import TOKENS, Audience, describe_bearer
from cluster.gateway.routes.openapi_parts import STRING, Description, describe_response
from cluster.gateway.routes.route import route
from cluster.teaching.api.authoring import FOLDER_DRAFT_ID
from cluster.teaching.api.exercises import ID_DIGITS

STUDENT_LINKS = Audience({"student": describe_bearer("The part of a student's link after `#`.")})
"""The handler verifies the link with `Students`."""
student_route = partial(route, to=STUDENT_LINKS)

TEACHER_LINKS_ONLY = Audience({"teacher": describe_bearer("The part of a teacher's link after `#`.")})
TEACHERS = Audience({**TOKENS.schemes, **TEACHER_LINKS_ONLY.schemes})
"""The handler verifies the link, or a token in its place, with `Teachers`."""

_ID = {"type": "string", "pattern": f"^[0-9a-f]{{{ID_DIGITS}}}$"}

VARIABLES = {
    **dict.fromkeys(("exercise", "course", "invitation"), _ID),
    **{name: {"type": "integer", "minimum": 1} for name in ("student", "number")},
    "attachment": {"type": "string", "pattern": "^[0-9a-f]{64}$"},
    "draft": {"type": "string", "pattern": f"^{FOLDER_DRAFT_ID}$"},
}
IN_COURSE = {"course": _ID}
NAMED_STUDENTS_MAX = 100
SOME_STUDENTS = {
    "students": {
        "type": "string",
        "pattern": f"^[0-9]{{1,15}}(,[0-9]{{1,15}}){{0,{NAMED_STUDENTS_MAX - 1}}}$",
        "description": "Only the students with these numbers, which are separated by commas.",
    }
}
RECEIPT_HEADER = {RECEIPT: STRING}


def describe_publication(kind: type) -> Description:
    """Describe the responses of a route that publishes."""
    return describe_response("Success.", kind) | describe_response("The exercise is new.", kind, status=201)
