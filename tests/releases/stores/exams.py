"""Exams with sealed tests, marks, doubts and an invitation, as releases since 0.11.0 store them."""

from tests.releases.differential.courses import build_course
from tests.releases.stores.calls import ask, publish_folder, submit, wait_for_results
from tests.releases.stores.term import PAST

SEALED, RELEASED = EXERCISES = ("sealed_exam", "released_exam")
INVITED = "Marker Ä"
TEST_POINTS = 4
MARKS = {"ann": {"Design": 3.5, "Comments": 2}, "bob": {"Design": 1}}
"""The points of the marked parts. The student dee has a forbidden use, and so is in doubt."""
COMMENT = {"file": "Calc.java", "line": 3, "text": "Why <b>twice</b>?\nä"}

_COURSE = build_course(("flat", "hidden", "protected"))
_SETTINGS = "sealed: true\nmanual: {Design: 4, Comments: 2}\n"


def fill_exams(release, work):
    """Publish and mark both exams, and release one. Return the students' credentials by exam and id."""
    cluster = release.cluster
    files = _COURSE.files | {"assignment.yml": _COURSE.files["assignment.yml"] + _SETTINGS}
    credentials = {}
    for name in EXERCISES:
        exercise = publish_folder(release, work / name, files, [])
        path = f"/v1/exercises/{exercise}"
        body = {"students": [{"id": student} for student in _COURSE.students]}
        students = {
            each["id"]: each for each in ask(cluster, "POST", f"{path}/students", body=body)["students"]
        }
        credentials |= {(name, student): each["credential"] for student, each in students.items()}
        for student in (*MARKS, "dee"):
            submit(cluster, credentials[name, student], _COURSE.students[student])
        wait_for_results(cluster)
        link = ask(cluster, "POST", "/v1/teacher/links", body={"exercise": exercise, "name": INVITED})
        for student, points in MARKS.items():
            marks = f"{path}/students/{students[student]['number']}/attempts/1/marks"
            body = {"revision": 0, "points": points, "comments": [COMMENT]}
            ask(cluster, "PATCH", marks, link["credential"], body)
        if name == RELEASED:
            ask(cluster, "PATCH", path, body={"release": PAST})
    return credentials


def submit_sealed_attempt(cluster, credentials):
    """Submit the solution for cy, who has no other attempt."""
    submit(cluster, credentials[SEALED, "cy"], _COURSE.students["ann"])
