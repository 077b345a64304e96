"""A `GradebookWorld` whose exercise has sealed tests, or parts that a person marks."""

import attrs

from cluster.teaching.scoring.published.version import create_version
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_world import build_numbered_version

PARTS = {"Design": 4.0, "Comments": 2.0}


def build_exam(number, visibilities=(), **settings):
    """Return a version with four tests, of which the last is hidden, and the last few have `visibilities`."""
    rubric = build_numbered_version(number).rubric
    items = list(rubric.items)
    for at, visibility in enumerate(visibilities, len(items) - len(visibilities)):
        items[at] = attrs.evolve(items[at], hidden=True, visibility=visibility)
    assignment = rubric.assignment
    assignment = assignment.with_settings(**settings).as_exercise()
    return create_version(attrs.evolve(rubric, assignment=assignment, items=tuple(items)), 4, "")


def publish_exam(world, visibilities=(), rules=None, course=None, parts=None, **settings):
    world.version += 1
    publication = describe_publication(
        version=build_exam(world.version, visibilities, **settings), **rules or {}
    )
    publication |= {"parts": parts} if parts else {}
    return world.ask("POST", "/v1/exercises", publication | ({"course": course} if course else {}))


def locate(credential, attempt=None):
    return f"/students/{credential.split('.')[1]}" + (f"/attempts/{attempt}" if attempt else "")


def mark(world, credential, attempt=1, token="ann", **changes):
    """Change an attempt's marks as one who has just read them."""
    revision = world.ask("GET", locate(credential, attempt)).get("marks", {}).get("revision", 0)
    return world.ask(
        "PATCH", f"{locate(credential, attempt)}/marks", {"revision": revision, **changes}, token
    )


def release(world, seconds=0):
    return world.ask("PATCH", "", {"release": world.format_time(seconds)})
