"""Collects the exercises' part of the OpenAPI description."""

from __future__ import annotations

from cluster.config import GatewaySettings
from cluster.gateway.routes.openapi_parts import ApiPart
from cluster.teaching.exercise_server.routes import (
    authoring_openapi,
    class_openapi,
    exercises_openapi,
    gradebook_openapi,
)

_SCHEMES = {
    name: {"type": "http", "scheme": "bearer", "description": f"The part of a {name}'s link after `#`."}
    for name in (exercises_openapi.STUDENT_SCHEME, gradebook_openapi.TEACHER_SCHEME)
}


def describe_api(settings: GatewaySettings) -> ApiPart:
    """Return the paths, types and credentials of exercises."""
    paths = exercises_openapi.describe_paths(has_assist=bool(settings.assist_rate))
    types = (
        *exercises_openapi.TYPES,
        *gradebook_openapi.TYPES,
        *class_openapi.TYPES,
        *authoring_openapi.TYPES,
    )
    for part in (gradebook_openapi, class_openapi, authoring_openapi):
        paths = part.extend_paths(paths)
    return ApiPart(paths, types, _SCHEMES)
