"""The part of the OpenAPI description about single students, regrades, courses and teachers' links."""

from __future__ import annotations

from typing import Any

from cluster.api import gradebook as api
from cluster.api.exercises import EXERCISES, ID_DIGITS, Enrolments, Exercise
from cluster.gateway.routes.openapi_parts import describe_operation, describe_parameter, describe_raw
from cluster.teaching.exercise_server.routes.exercises_openapi import AS_STUDENT, describe_guarded

TEACHER_SCHEME = "teacher"
AS_TEACHER: list[dict[str, list[str]]] = [{TEACHER_SCHEME: []}]

TYPES = (
    api.Task,
    api.CourseRulesAsked,
    api.AdjustmentsAsked,
    api.StudentDetails,
    api.MarksAsked,
    api.MarkedAttempt,
    api.CommentList,
    api.Gradebook,
    api.Regrade,
    api.RegradeConfirmation,
    api.CourseAsked,
    api.Course,
    api.CourseList,
    api.CourseTable,
    api.CourseView,
    api.TeacherLinkAsked,
    api.TeacherLink,
    api.OfferAsked,
    api.Offer,
    api.TeacherView,
    api.CourseChange,
    api.CourseCopyAsked,
    api.CourseCopy,
)

_ID = {"type": "string", "pattern": f"^[0-9a-f]{{{ID_DIGITS}}}$"}
_EXERCISE, _COURSE = (describe_parameter("path", name, _ID, required=True) for name in ("exercise", "course"))
_STUDENT = describe_parameter("path", "student", {"type": "integer", "minimum": 1}, required=True)
_NUMBER = describe_parameter("path", "number", {"type": "integer", "minimum": 1}, required=True)
_IN_COURSE = describe_parameter("query", "course", _ID)
_ALL = describe_parameter("query", "all", {"type": "integer", "minimum": 0, "maximum": 1})
_EXPORT = describe_parameter("query", "export", {"type": "integer", "minimum": 0, "maximum": 1})
_ONE = f"{EXERCISES}/{{exercise}}"

_BY_COURSE = frozenset(
    {
        "listStudents",
        "getGradebook",
        "listComments",
        "startRegrade",
        "getRegrade",
        "confirmRegrade",
        "discardRegrade",
    }
)
"""The operations that a query can limit to one course."""

_WITH_LINKS = _BY_COURSE | {
    "getExercise",
    "changeExercise",
    "changeCourseRules",
    "getCourse",
    "getStudent",
    "adjustStudent",
    "getAttempt",
    "markAttempt",
    "changeCourse",
}
"""The operations that also take the credential of a teacher's link."""


def extend_paths(paths: dict[str, Any]) -> dict[str, Any]:
    """Return the paths of exercises together with those of the gradebook."""
    extended = {path: dict(item) for path, item in paths.items()}
    for path, item in (_describe_students() | _describe_regrade() | _describe_courses()).items():
        extended.setdefault(path, {}).update(item)
    extended[EXERCISES]["get"]["parameters"] = [describe_parameter("query", "name", {"type": "string"})]
    for operation in (
        each for item in extended.values() for key, each in item.items() if key != "parameters"
    ):
        if operation["operationId"] in _BY_COURSE:
            operation["parameters"] = [_IN_COURSE]
        if operation["operationId"] == "getTask":
            operation["parameters"] = [_IN_COURSE]
        if operation["operationId"] in {"getGradebook", "getCourse"}:
            operation.setdefault("parameters", []).append(_EXPORT)
        if operation["operationId"] == "startRegrade":
            operation["parameters"].append(_ALL)
        if operation["operationId"] in _WITH_LINKS:
            operation["security"] = [*operation["security"], *AS_TEACHER]
    return extended | _describe_pages()


def _describe_pages() -> dict[str, Any]:
    page = {"200": describe_raw("A web page.", "text/html")}
    reading = "It reads the credential from the link's fragment."
    teaching = f"Show the teacher's page. {reading} Without one, it asks for the token."
    return {
        api.TEACHER_PAGE: {"get": describe_operation("teacherPage", teaching, page)},
        f"{api.COURSE_PAGE}/{{course}}": {
            "parameters": [_COURSE],
            "get": describe_operation("coursePage", f"Show a student's course page. {reading}", page, (404,)),
        },
    }


def _describe_students() -> dict[str, Any]:
    return {
        f"{_ONE}/task": {
            "parameters": [_EXERCISE],
            "get": describe_guarded("getTask", "Show the title and the students' files.", api.Task),
        },
        f"{_ONE}/students/{{student}}": {
            "get": describe_guarded(
                "getStudent", "Show a student's attempts, and the changes of the grade.", api.StudentDetails
            ),
            "patch": describe_guarded(
                "adjustStudent",
                "Set a student's deadline, attempts, manual points or comment.",
                api.StudentDetails,
                api.AdjustmentsAsked,
                (404, 409),
            ),
        },
        f"{_ONE}/students/{{student}}/attempts/{{number}}/marks": {
            "parameters": [_EXERCISE, _STUDENT, _NUMBER],
            "patch": describe_guarded(
                "markAttempt",
                "Give an attempt points and line comments.",
                api.MarkedAttempt,
                api.MarksAsked,
                (404, 409),
            ),
        },
        f"{_ONE}/comments": {
            "parameters": [_EXERCISE],
            "get": describe_guarded(
                "listComments", "List earlier line comments.", api.CommentList, problems=(400, 404)
            ),
        },
        f"{_ONE}/gradebook": {
            "parameters": [_EXERCISE],
            "get": describe_guarded(
                "getGradebook", "Show the students by the tests.", api.Gradebook, problems=(400, 404)
            ),
        },
        api.TEACHER_LINKS: {
            "post": describe_guarded(
                "createTeacherLink",
                "Get a link to the teacher's page.",
                api.TeacherLink,
                api.TeacherLinkAsked,
            )
        },
        api.OFFERS: {
            "post": describe_guarded(
                "createOffer", "Offer exercises to a learning platform's course.", api.Offer, api.OfferAsked
            )
        },
        api.TEACHER: {
            "get": describe_guarded("getTeacherView", "Show what your link opens.", api.TeacherView, None, ())
            | {"security": AS_TEACHER}
        },
    }


def _describe_regrade() -> dict[str, Any]:
    return {
        f"{_ONE}/regrade": {
            "parameters": [_EXERCISE],
            "post": describe_guarded(
                "startRegrade",
                "Grade the attempts of older versions again, or with `all=1` all. No grade changes yet.",
                api.Regrade,
                problems=(400, 404, 409),
            ),
            "get": describe_guarded("getRegrade", "Show the progress, and who gains and loses.", api.Regrade),
            "patch": describe_guarded(
                "confirmRegrade", "Apply the new results.", api.Regrade, api.RegradeConfirmation, (404, 409)
            ),
            "delete": describe_guarded(
                "discardRegrade", "Discard the new results.", api.Regrade, problems=(404, 409)
            ),
        }
    }


def _describe_courses() -> dict[str, Any]:
    one = f"{api.COURSES}/{{course}}"
    return {
        f"{_ONE}/courses/{{course}}": {
            "parameters": [_EXERCISE, _COURSE],
            "patch": describe_guarded(
                "changeCourseRules",
                "Change its rules in one course.",
                Exercise,
                api.CourseRulesAsked,
                (404, 409),
            ),
        },
        api.COURSES: {
            "post": describe_guarded("createCourse", "Create a course.", api.Course, api.CourseAsked, ()),
            "get": describe_guarded("listCourses", "List your courses.", api.CourseList, None, ()),
        },
        one: {
            "parameters": [_COURSE],
            "get": describe_guarded(
                "getCourse", "Show the grades of all its exercises.", api.CourseTable, problems=(400, 404)
            ),
            "patch": describe_guarded(
                "changeCourse", "Archive or unarchive it.", api.Course, api.CourseChange, (403, 404, 409)
            ),
            "delete": describe_guarded("deleteCourse", "Delete it with its students' attempts.", api.Course),
        },
        f"{one}/copies": {
            "parameters": [_COURSE],
            "post": describe_guarded(
                "copyCourse",
                "Copy it with shifted times, and without students.",
                api.CourseCopy,
                api.CourseCopyAsked,
                (404, 409),
            ),
        },
        f"{one}/students": {
            "parameters": [_COURSE],
            "post": describe_guarded(
                "enrolInCourse",
                "Give students links for the course.",
                api.CourseTable,
                Enrolments,
                (403, 404, 409),
            ),
        },
        f"{one}/students/{{student}}": {
            "parameters": [_COURSE, _STUDENT],
            "delete": describe_guarded(
                "revokeInCourse", "Invalidate a student's credentials in the course.", api.CourseTable
            ),
        },
        api.OWN_COURSE: {
            "get": describe_guarded(
                "getOwnCourse", "Show the exercises of your course's link.", api.CourseView, None, ()
            )
            | {"security": AS_STUDENT}
        },
    }
