"""The part of the OpenAPI description about exercises."""

from __future__ import annotations

from typing import Any

from cluster.api import assist, drafts
from cluster.api import exercises as api
from cluster.api.problem_codes import RECEIPT
from cluster.api.schemas import KEY_CHARACTERS_MAX, ProgramResult
from cluster.gateway.routes.jobs import WAIT_MAX_S
from cluster.gateway.routes.openapi_parts import (
    ASSIST_HEADERS,
    describe_body,
    describe_operation,
    describe_parameter,
    describe_raw,
    describe_response,
)

STUDENT_SCHEME = "student"
AS_STUDENT: list[dict[str, list[str]]] = [{STUDENT_SCHEME: []}]

TYPES = (
    api.Publication,
    api.RulesChange,
    api.Exercise,
    api.ExerciseList,
    api.Enrolments,
    api.StudentList,
    api.StudentView,
    api.SubmittedFiles,
    api.Attempt,
    api.StudentProgram,
    api.StudentSources,
    api.StudentCursor,
    drafts.DraftAsked,
    drafts.StoredDraft,
)

_SHA256 = {"type": "string", "pattern": "^[0-9a-f]{64}$"}
_READ = (401, 429, 503)
_WRITE = (400, 413, 415, 422)


def describe_paths(*, has_assist: bool) -> dict[str, Any]:
    """Return the paths of teachers and of students."""
    identifier = {"type": "string", "pattern": f"^[0-9a-f]{{{api.ID_DIGITS}}}$"}
    exercise = describe_parameter("path", "exercise", identifier, required=True)
    student, number = (
        describe_parameter("path", name, {"type": "integer", "minimum": 1}, required=True)
        for name in ("student", "number")
    )
    wait = describe_parameter("query", "wait", {"type": "integer", "minimum": 0, "maximum": WAIT_MAX_S})
    until_timeout = describe_parameter(
        "query", "until_timeout", {"type": "integer", "minimum": 0, "maximum": 1}
    )
    key = describe_parameter(
        "header", "Idempotency-Key", {"type": "string", "minLength": 1, "maxLength": KEY_CHARACTERS_MAX}
    )
    receipt = describe_parameter("header", RECEIPT, {"type": "string"})
    one = f"{api.EXERCISES}/{{exercise}}"
    students = f"{api.EXERCISES}/{{exercise}}/students"
    publish = describe_guarded(
        "publish", "Publish an exercise, or a new version.", api.Exercise, api.Publication, (409,)
    )
    publish["responses"]["201"] = describe_response("The exercise is new.", api.Exercise)["200"]
    submit = describe_guarded(
        "submit",
        "Submit files; with `wait`, respond once they are graded.",
        api.Attempt,
        api.SubmittedFiles,
        (403, 409, 411),
    )
    submit["responses"]["202"] = describe_response("The submission is stored, and is pending.", api.Attempt)[
        "200"
    ]
    attempt = describe_guarded(
        "getOwnAttempt",
        "Show one of your attempts; with `wait`, once it is graded.",
        api.Attempt,
        None,
        (400, 404),
    )
    return {
        api.EXERCISES: {
            "post": publish,
            "get": describe_guarded("listExercises", "List your exercises.", api.ExerciseList, None, ()),
        },
        one: {
            "parameters": [exercise],
            "get": describe_guarded("getExercise", "Show an exercise.", api.Exercise),
            "patch": describe_guarded(
                "changeExercise", "Change its rules, or close it.", api.Exercise, api.RulesChange, (403, 404)
            ),
            "delete": describe_guarded(
                "deleteExercise", "Delete it with all its submissions.", api.Exercise, problems=(404, 409)
            ),
        },
        students: {
            "parameters": [exercise],
            "post": describe_guarded(
                "enrol", "Give students personal links.", api.StudentList, api.Enrolments, (404, 409)
            ),
            "get": describe_guarded("listStudents", "List the students with their grades.", api.StudentList),
        },
        f"{students}/{{student}}": {
            "parameters": [exercise, student],
            "delete": describe_guarded(
                "revokeStudent", "Invalidate a student's credentials.", api.StudentList
            ),
        },
        f"{students}/{{student}}/attempts/{{number}}": {
            "parameters": [exercise, student, number],
            "get": describe_guarded(
                "getAttempt", "Show an attempt with its files and all details.", api.Attempt
            ),
        },
        api.STUDENT: {
            "get": describe_guarded(
                "getOwnExercise",
                "Show the exercise of your link, and your attempts.",
                api.StudentView,
                None,
                (),
            )
            | {"security": AS_STUDENT}
        },
        api.ATTEMPTS: {
            "post": submit | {"security": AS_STUDENT, "parameters": [wait, until_timeout, key, receipt]}
        },
        f"{api.ATTEMPTS}/{{number}}": {
            "parameters": [number],
            "get": attempt | {"security": AS_STUDENT, "parameters": [wait, until_timeout]},
        },
        drafts.DRAFT: {
            "get": describe_guarded("getOwnDraft", "Show your draft.", drafts.StoredDraft, None, (403,))
            | {"security": AS_STUDENT},
            "post": describe_guarded(
                "saveOwnDraft",
                "Store your draft. It uses no attempt.",
                drafts.StoredDraft,
                drafts.DraftAsked,
                (403, 409, 411),
            )
            | {"security": AS_STUDENT, "parameters": [receipt]},
        },
        f"{api.ATTACHMENTS}/{{attachment}}": {
            "parameters": [describe_parameter("path", "attachment", _SHA256, required=True)],
            "get": describe_operation(
                "getAttachment",
                "Download an image or a handout of the statement, by its `data-attachment`.",
                {"200": describe_raw("The file.", "application/octet-stream")},
                sorted({*_READ, 404}),
                guarded=True,
            )
            | {"security": AS_STUDENT},
        },
        **_describe_trials(has_assist=has_assist),
        f"{api.PAGE}/{{exercise}}": {
            "parameters": [exercise],
            "get": describe_operation(
                "exercisePage",
                "Show the students' page. It reads the credential from the link's fragment.",
                {"200": describe_raw("A web page.", "text/html")},
                (404,),
            ),
        },
    }


def _describe_trials(*, has_assist: bool) -> dict[str, Any]:
    posts: dict[str, tuple[str, str, type, type]] = {
        api.RUN: ("runOwnCode", "Run your files with the locked ones.", ProgramResult, api.StudentProgram)
    }
    if has_assist:
        posts[api.DIAGNOSTICS] = (
            "getOwnDiagnostics",
            "Return the errors and warnings of your files.",
            assist.DiagnosticsResponse,
            api.StudentSources,
        )
        posts[api.COMPLETIONS] = (
            "getOwnCompletions",
            "Return the names that may stand at a cursor in your files.",
            assist.CompletionsResponse,
            api.StudentCursor,
        )
    headers = dict.fromkeys((api.DIAGNOSTICS, api.COMPLETIONS), ASSIST_HEADERS)
    connect = describe_operation(
        "connectOwnCode",
        "Open a WebSocket as `/v1/connect` does; its `request` is a `StudentProgram`.",
        {"101": {"description": "The WebSocket is open."}},
        (400, 401, 426, 503),
        guarded=True,
    )
    return {
        api.CONNECT: {"get": connect | {"security": AS_STUDENT}},
        **{
            path: {"post": describe_guarded(*parts, (403, 411), headers.get(path)) | {"security": AS_STUDENT}}
            for path, parts in posts.items()
        },
    }


def describe_guarded(
    name: str,
    summary: str,
    response: type,
    body: type | None = None,
    problems: tuple[int, ...] = (404,),
    headers: dict[str, str] | None = None,
) -> dict[str, Any]:
    """Describe an operation that needs a token or a credential."""
    return describe_operation(
        name,
        summary,
        {"200": describe_response("Success.", response, headers=headers)["200"]},
        sorted({*_READ, *problems, *(_WRITE if body else ())}),
        describe_body(body) if body else None,
        guarded=True,
    )
