"""A course in the middle of its term, as releases since 0.5.0 store it."""

from tests.releases.differential.courses import RIGHT, WRONG, build_course
from tests.releases.stores.calls import ask, find_exercises, publish_folder, submit, wait_for_results

COURSE = "Spring Ä"
PAST = "2020-01-01T00:00:00Z"
FUTURE = "2120-01-01T00:00:00Z"

REGRADES = ("applied", "previewed", "running")
"""Exercises whose first version had wrong tests, named after the state of their regrade."""
EXERCISES = (*REGRADES, "late", "strict")

DRAFT = {
    "revision": "r1",
    "files": {"Calc.java": "class Calc { /* unfinished ä🦆 */"},
    "args": "a 'b c'",
    "stdin": "7\n",
    "attempt": 1,
    "version": 1,
    "starter": {"Calc.java": "d1"},
}
IMAGE = '<svg xmlns="http://www.w3.org/2000/svg" width="4" height="4"><rect width="4" height="4"/></svg>'


class Term:
    """The stored course, as its teacher and its students reach it."""

    def __init__(self, cluster, name=COURSE):
        self._cluster = cluster
        self.exercises = find_exercises(cluster)
        courses = ask(cluster, "GET", "/v1/courses")["courses"]
        (self.course,) = (each["id"] for each in courses if each["name"] == name)

    def manage(self, method, exercise, path, body=None):
        """Send a teacher's request for an exercise."""
        return ask(self._cluster, method, f"/v1/exercises/{self.exercises[exercise]}{path}", body=body)

    def find_student(self, exercise, student):
        (found,) = (
            each for each in self.manage("GET", exercise, "/students")["students"] if each["id"] == student
        )
        return found

    def adjust(self, exercise, student, **adjustments):
        number = self.find_student(exercise, student)["number"]
        self.manage("PATCH", exercise, f"/students/{number}", adjustments)

    def send(self, method, exercise, student, path, body=None):
        """Send a student's request."""
        credential = self.find_student(exercise, student)["credential"]
        return ask(self._cluster, method, f"/v1/student{path}", credential, body)

    def submit(self, exercise, student, source):
        self.send("POST", exercise, student, "/attempts", {"files": {"Calc.java": source}})

    def list_points(self, exercise):
        """Return the points of the students who have a grade."""
        students = self.manage("GET", exercise, "/students")["students"]
        return {each["id"]: each["points"] for each in students if each["grade"]}


def fill_term(release, platform, work):
    """Fill a course. Return it with the students' credentials; the regrade of `running` has not begun."""
    cluster = release.cluster
    right = build_course(("io",)).files
    wrong = right | {"solution/Calc.java": WRONG, "2.ans": "7\n", "3.ans": "9\n"}
    in_course = f"--course={COURSE}"
    publish_folder(release, work / "strict", _build_strict_assignment(), [in_course])
    for name in REGRADES:
        publish_folder(release, work / name, wrong, [in_course, "--attempts=2"])
    publish_folder(release, work / "late", right, [in_course])

    term = Term(cluster)
    people = [{"id": f"t{number}", "name": f"Student {number}"} for number in range(1, 6)]
    path = f"/v1/courses/{term.course}/students"
    members = ask(cluster, "POST", path, body={"students": people, "id_column": "Login"})["students"]
    for name in REGRADES:
        term.submit(name, "t1", RIGHT)
        term.submit(name, "t2", WRONG)
    term.submit("strict", "t1", WRONG)
    _fill_late_work(term, release, platform)
    term.send("POST", "late", "t1", "/draft", {"draft": DRAFT})
    credentials = [
        term.find_student(name, each["id"])["credential"] for name in EXERCISES for each in people[:2]
    ]
    credentials += [term.find_student("late", each["id"])["credential"] for each in people[2:]]
    ask(cluster, "DELETE", f"{path}/{members[-1]['number']}")
    wait_for_results(cluster)

    term.adjust("late", "t3", points=2.5, comment="Explained in person.\n<b>ä</b>")
    term.adjust("late", "u3", points=2)
    for name in REGRADES:
        publish_folder(release, work / name, right, [])
    term.manage("POST", "applied", "/regrade")
    term.manage("POST", "previewed", "/regrade")
    term.manage("PATCH", "applied", "/regrade", {"version": 2, "keep_higher": True, "give_back": True})
    wait_for_results(cluster)
    return term, [*credentials, *(each["credential"] for each in members)]


def _build_strict_assignment():
    files = build_course(("flat", "protected")).files
    files["assignment.yml"] += "strict: true\nstudent_files: [Calc.java]\nwritable_files: [data]\n"
    files["README.md"] += "\n![A square](square.svg)\n"
    return files | {"square.svg": IMAGE, "data/rates.txt": "1\n"}


def _fill_late_work(term, release, platform):
    """The course's deadline has passed, but t2 has an extension. The platform's course has no deadline."""
    submit(release.cluster, platform.admit(release.url, term.exercises["late"], "u3"), {"Calc.java": WRONG})
    rules = {"deadline": PAST, "late_until": FUTURE, "late_penalty": 25, "attempts": 1}
    term.manage("PATCH", "late", f"/courses/{term.course}", rules)
    term.adjust("late", "t2", deadline=FUTURE, attempts=2)
    term.submit("late", "t1", RIGHT)
    term.submit("late", "t2", WRONG)
    term.submit("late", "t3", WRONG)
