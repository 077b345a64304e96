"""The part of the OpenAPI description about making exercises from files."""

from __future__ import annotations

from typing import Any

from cluster.api import authoring as api
from cluster.api.exercises import EXERCISES
from cluster.api.gradebook import COURSES
from cluster.gateway.routes.openapi_parts import describe_parameter, describe_raw, describe_response
from cluster.teaching.exercise_server.routes.authoring_routes import ZIP
from cluster.teaching.exercise_server.routes.exercises_openapi import describe_guarded

TYPES = (
    api.AuthoringLimits,
    api.FolderAsked,
    api.OpenedFolder,
    api.SettingsChange,
    api.SettingsText,
    api.StatementAsked,
    api.StatementPreview,
    api.FolderPublication,
    api.PublishedFolder,
    api.ArchiveAsked,
    api.KeptFiles,
    api.TrialLink,
    api.ClassListAsked,
    api.ClassListPlan,
)

_EXERCISE = f"{EXERCISES}/{{exercise}}"
_COURSE = f"{COURSES}/{{course}}"


def extend_paths(paths: dict[str, Any]) -> dict[str, Any]:
    """Add the operations to the paths of exercises and courses."""
    limits = describe_guarded(
        "getAuthoringLimits", "List the templates and a folder's limits.", api.AuthoringLimits, None, ()
    )
    folder = describe_guarded(
        "openFolder", "Open a template, a zip file or a folder.", api.OpenedFolder, api.FolderAsked, ()
    )
    settings = describe_guarded(
        "changeSettings", "Read or change an assignment.yml.", api.SettingsText, api.SettingsChange, ()
    )
    statement = describe_guarded(
        "previewStatement", "Render a statement.", api.StatementPreview, api.StatementAsked, ()
    )
    publish = describe_guarded(
        "publishFolder", "Check and publish a folder.", api.PublishedFolder, api.FolderPublication, (409,)
    )
    publish["responses"]["201"] = describe_response("The exercise is new.", api.PublishedFolder)
    pack = describe_guarded("packFolder", "Pack a folder.", api.Folder, api.ArchiveAsked, ())
    pack["responses"]["200"] = describe_raw("A zip file.", ZIP)
    files = describe_guarded(
        "getKeptFiles", "Return the kept files, with the solution.", api.KeptFiles, None, (404, 409)
    )
    files["parameters"] = [describe_parameter("query", "course", {"type": "string"})]
    trial = describe_guarded("createTrial", "Get a link to try it as a student.", api.TrialLink)
    plan = describe_guarded(
        "planClass", "Read a class list, and store nothing.", api.ClassListPlan, api.ClassListAsked
    )
    return paths | {
        api.AUTHORING: {"get": limits},
        api.FOLDERS: {"post": folder},
        api.SETTINGS: {"post": settings},
        api.STATEMENTS: {"post": statement},
        api.PUBLICATIONS: {"post": publish},
        api.ARCHIVES: {"post": pack},
        f"{_EXERCISE}/files": {"parameters": paths[_EXERCISE]["parameters"], "get": files},
        f"{_EXERCISE}/trials": {"parameters": paths[_EXERCISE]["parameters"], "post": trial},
        f"{_COURSE}/class-lists": {"parameters": paths[_COURSE]["parameters"], "post": plan},
    }
