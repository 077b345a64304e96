"""Two courses with class lists that share the exercise of a `GradebookWorld`."""


class ClassList:
    """A course with the exercise, and the students `a` and `b`."""

    def __init__(self, world, name):
        self.world = world
        self.name = name
        self.id = world.ask("POST", "/v1/courses", {"name": name})["id"]
        self.path = f"/v1/courses/{self.id}"
        self.change()
        members = world.ask("POST", f"{self.path}/students", {"students": [{"id": "a"}, {"id": "b"}]})
        views = (
            world.ask("GET", "/v1/student/course", token=each["credential"]) for each in members["students"]
        )
        self.credentials = [each["exercises"][0]["credential"] for each in views]

    def change(self, **rules):
        return self.world.ask("PATCH", f"/courses/{self.id}", rules)

    def archive(self, archived=True):
        return self.world.ask("PATCH", self.path, {"archived": archived})

    def read_table(self):
        return self.world.ask("GET", f"{self.path}?export=1")

    def list_totals(self):
        return [each["total"] for each in self.read_table()["students"]]
