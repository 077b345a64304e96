"""A finished course that shares its exercise with a later one, as releases since 0.6.0 store them."""

from tests.releases.differential.courses import RIGHT, WRONG, build_course
from tests.releases.stores.calls import ask, publish_folder, wait_for_results
from tests.releases.stores.term import DRAFT, Term

ARCHIVED_COURSE = "Autumn"
LATER_COURSE = "Next autumn"
EXERCISE = "archived"


def fill_archive(release, work):
    """Archive a course on a version with wrong tests, and correct them. Return the students' credentials."""
    cluster = release.cluster
    right = build_course(("io",)).files
    wrong = right | {"solution/Calc.java": WRONG, "2.ans": "7\n", "3.ans": "9\n"}
    publish_folder(release, work / EXERCISE, wrong, [f"--course={ARCHIVED_COURSE}"])
    term = Term(cluster, ARCHIVED_COURSE)
    path = f"/v1/courses/{term.course}"
    people = [{"id": f"a{number}", "name": f"Student {number}"} for number in range(1, 4)]
    members = ask(cluster, "POST", f"{path}/students", body={"students": people})["students"]
    credentials = [term.find_student(EXERCISE, person["id"])["credential"] for person in people]
    term.submit(EXERCISE, "a1", RIGHT)
    term.submit(EXERCISE, "a2", WRONG)
    term.submit(EXERCISE, "a3", WRONG)
    term.send("POST", EXERCISE, "a1", "/draft", {"draft": DRAFT})
    wait_for_results(cluster)

    ask(cluster, "PATCH", f"{path}/students", body={"action": "drop", "students": ["a3"]})
    ask(cluster, "POST", f"{path}/copies", body={"name": LATER_COURSE, "days": 364, "zone": "Europe/Berlin"})
    ask(cluster, "PATCH", path, body={"archived": True})
    publish_folder(release, work / EXERCISE, right, [])
    later_path = f"/v1/courses/{Term(cluster, LATER_COURSE).course}"
    ask(cluster, "POST", f"{later_path}/students", body={"students": [{"id": "b1"}]})
    return credentials + [member["credential"] for member in members]
