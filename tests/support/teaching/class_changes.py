"""A course of a `GradebookWorld` whose class list repeats the exercise's own students `s1` and `s2`."""


class DoubledClass:
    """Each student has a link for the exercise alone, and another through the course."""

    def __init__(self, world, students=({"id": "s1"}, {"id": "s2"}), name="cs101", **rules):
        self.world = world
        self.id = world.ask("POST", "/v1/courses", {"name": name})["id"]
        self.path = f"/v1/courses/{self.id}"
        world.ask("PATCH", f"/courses/{self.id}", rules)
        members = world.ask("POST", f"{self.path}/students", {"students": students})["students"]
        self.links = [each["credential"] for each in members]
        self.first, self.second = map(self.open_exercise, self.links)
        self.teacher = world.ask("POST", "/v1/teacher/links", {"course": self.id})["credential"]

    def open_exercise(self, link):
        return self.world.ask("GET", "/v1/student/course", token=link)["exercises"][0]["credential"]

    def change(self, action, *students, token="ann", **options):
        body = {"action": action, "students": students, **options}
        return self.world.ask("PATCH", f"{self.path}/students", body, token)

    def read_table(self):
        return self.world.ask("GET", self.path)

    def list_totals(self):
        return {each["id"]: each["total"] for each in self.read_table()["students"]}


def save_draft(world, credential, text, revision="r1", **fields):
    """Store a draft with the file that `GradebookWorld.solve` submits for this text."""
    source = f"class Main {{ }} // {text}" if text else "class Main { }"
    draft = {"revision": revision, "files": {"Main.java": source}, **fields}
    return world.ask("POST", "/v1/student/draft", {"draft": draft, "replaces": ["r1", "r2"]}, credential)
