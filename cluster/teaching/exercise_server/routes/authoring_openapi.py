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
    api.FolderDraftChange,
    api.FolderDraft,
    api.FolderDraftList,
    api.NewName,
    api.TrialLink,
    api.ClassListAsked,
    api.ClassListPlan,
)

_EXERCISE = f"{EXERCISES}/{{exercise}}"
_COURSE = f"{COURSES}/{{course}}"
_DRAFT_ID = {"type": "string", "pattern": f"^{api.FOLDER_DRAFT_ID}$"}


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
    publish["responses"]["201"] = describe_response("The exercise is new.", api.PublishedFolder)["200"]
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
    rename = describe_guarded(
        "renameExercise", "Change an exercise's name.", api.NewName, api.NewName, (404, 409)
    )
    listed = api.FolderDraftList
    draft: dict[str, Any] = {
        "parameters": [describe_parameter("path", "draft", _DRAFT_ID, required=True)],
        "get": describe_guarded("getFolderDraft", "Return unpublished work.", api.FolderDraft),
        "put": describe_guarded(
            "saveFolderDraft", "Keep unpublished work.", listed, api.FolderDraftChange, (404, 409)
        ),
        "delete": describe_guarded(
            "deleteFolderDraft", "Discard unpublished work.", listed, None, (404, 409)
        ),
    }
    draft["delete"]["parameters"] = [describe_parameter("query", "revision", {"type": "string"})]
    return paths | {
        api.FOLDER_DRAFTS: {
            "get": describe_guarded("listFolderDrafts", "List your drafts.", listed, None, ())
        },
        f"{api.FOLDER_DRAFTS}/{{draft}}": draft,
        f"{_EXERCISE}/name": {"parameters": paths[_EXERCISE]["parameters"], "put": rename},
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
