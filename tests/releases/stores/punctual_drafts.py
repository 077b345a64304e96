"""A draft from before the deadline beside a later one, as releases since 0.9.0 store them."""

from datetime import datetime, timedelta

from tests.integration.live import eventually
from tests.releases.differential.courses import RIGHT, WRONG, build_course
from tests.releases.stores.calls import ask, publish_folder
from tests.releases.stores.term import FUTURE

EXERCISE = "punctual_draft"
PUNCTUAL = {"revision": "punctual", "files": {"Calc.java": RIGHT}}
LATE = {"revision": "late", "files": {"Calc.java": WRONG}}


def fill_punctual_draft(release, work):
    """Save a right draft, let the deadline pass, and save a wrong one. Return the student's credential."""
    cluster = release.cluster
    exercise = publish_folder(release, work / EXERCISE, build_course(("io",)).files, [])
    path = f"/v1/exercises/{exercise}"
    (student,) = ask(cluster, "POST", f"{path}/students", body={"students": [{"id": "p1"}]})["students"]
    credential = student["credential"]
    saved = ask(cluster, "POST", "/v1/student/draft", credential, {"draft": PUNCTUAL})["saved"]
    deadline = datetime.fromisoformat(saved).replace(microsecond=0) + timedelta(seconds=1)
    rules = {"deadline": deadline.isoformat(), "late_until": FUTURE, "late_penalty": 25}
    ask(cluster, "PATCH", path, body=rules)

    def has_passed():
        now = ask(cluster, "GET", "/v1/student", credential)["now"]
        return datetime.fromisoformat(now) > deadline

    eventually(has_passed, "the deadline has passed")
    ask(cluster, "POST", "/v1/student/draft", credential, {"draft": LATE, "replaces": [PUNCTUAL["revision"]]})
    assert "punctual_draft" in ask(cluster, "GET", f"{path}/students/{student['number']}")
    return credential
