"""An exercise restricts submissions as `grade` does, and measures the cost only for its teacher."""

import csv
import io
import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from tests.integration.live import eventually
from tests.support.folders import made
from tests.support.names import make_unique_name

pytestmark = pytest.mark.teaching

MAIN, TEST = "task/src/main/java/", "task/src/test/java/"
IMPORTS = "import java.io.*; import java.nio.file.*;\n"
JUNIT = f"{IMPORTS}import static org.junit.jupiter.api.Assertions.*; import org.junit.jupiter.api.*;\n"


def write_shelf(before="", more=""):
    body = f'\n{before}\nreturn text.split(" ").length;'
    return f"{IMPORTS}class Shelf {{ static int count(String text) throws Exception {{{body} }} {more} }}"


SHELF = {
    "task/ShelfTest.java": JUNIT
    + """class ShelfTest {
        @Test void two() throws Exception { assertEquals(2, Shelf.count("jam tea")); }
        @Test void three() throws Exception { assertEquals(3, Shelf.count("jam tea oil")); } }""",
    "task/solution/Shelf.java": write_shelf(),
    "task/assignment.yml": "hidden: [three]\nout_of: 10\n",
}
REFLECTS = "Shelf.class.getDeclaredFields();"


class Course:
    """An exercise with a student for each folder in `class`."""

    def __init__(self, url, *rules):
        self.url, self.name = url, make_unique_name()
        self.publish(*rules)
        Path("class.csv").write_text(
            "\n".join(["Login", *sorted(each.name for each in Path("class").iterdir())])
        )
        table = self.manage("links", "class.csv").stdout.lstrip("\ufeff")
        self.links = {row["ID"]: row["Link"] for row in csv.DictReader(io.StringIO(table))}

    def publish(self, *rules):
        result = run("publish", "--gateway", self.url, "task", "--name", self.name, *rules)
        assert result.exit_code == 0, result.output

    def manage(self, command, *arguments):
        return run("exercises", command, "--gateway", self.url, self.name, *arguments)

    def submit(self, student):
        return json.loads(run("submit", "--json", self.links[student], f"class/{student}").stdout)

    def list_students(self):
        """Return the teacher's rows, once the plain runs are done."""
        teacher = Client(self.url).exercises
        exercise = teacher.find(self.name).id
        eventually(lambda: not any(each.pending for each in teacher.students(exercise)), "all runs are done")
        return {each.id: each for each in teacher.students(exercise)}


def run(*arguments):
    return CliRunner().invoke(main, arguments, catch_exceptions=False)


@pytest.fixture
def url(shared, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return f"http://127.0.0.1:{shared.http_port}"


def test_only_the_teacher_learns_what_the_plain_run_finds_and_answers_for_one_student(url, tmp_path):
    behind = {"ann": "", "bo": "return 0;", "cy": ""}  # the restricted run never gets this far
    for student, code in behind.items():
        source = write_shelf(f"if (text.length() > 7) {{ {REFLECTS} {code} }}")
        made(tmp_path, **SHELF, **{f"class/{student}/Shelf.java": source})
    course = Course(url, "--attempts", "2")
    responses = [course.submit(student) for student in behind]
    for response in responses:
        del response["attempt"]["created"]
    assert responses == [responses[0]] * 3
    assert (responses[0]["grade"]["points"], responses[0]["attempts_left"]) == (5, 1)

    assert [each.points for each in course.list_students().values()] == [None, 5, None]
    listed = course.manage("students")
    assert (listed.exit_code, listed.output.count("[restriction]")) == (78, 1)
    assert listed.output.count("5 → 10 of 10  Shelf.java:3") == 2
    with Path("task/assignment.yml").open("a") as settings:
        settings.write("confirmed: ['ann: may use reflection']\n")
    course.publish()
    course.manage("regrade", "--yes")
    assert [each.points for each in course.list_students().values()] == [10, 5, None]


@pytest.mark.lengthy
def test_free_response_to_a_restriction_depends_on_no_hidden_test(url, tmp_path):
    for student, hidden in {"ann": "", "bo": "for (;;) { }"}.items():
        source = write_shelf(f"if (text.length() == 7) {{ {REFLECTS} }} else {{ {hidden} }}")
        made(tmp_path, **SHELF, **{f"class/{student}/Shelf.java": source})
    course = Course(url, "--attempts", "1")
    ann, bo = (course.submit(student) for student in ("ann", "bo"))
    assert (ann["attempts_left"], ann["attempt"]["result"]) == (1, bo["attempt"]["result"])
    assert ann["attempt"]["result"]["compiler"].startswith("Shelf.java:3: ")
    again = course.submit("ann")
    assert (again["attempts_left"], again["grade"]["points"]) == (0, 5)


LINK = "public class Link {{ Link next; Link(Link next) {{ this.next = next; }} {} }}".format
CHAIN = "public class Chain {{ static int length(Link first) {{ return {}; }} }}".format
FRAGILE = "import java.lang.annotation.*;\n{} public @interface Fragile {{ }}".format
PRIZE = "public class Prize {{ static int total() {{ return {}; }} }}".format
SAVES = 'void save() throws Exception { new ObjectOutputStream(new FileOutputStream("a")).writeObject(1); }'
CASES = {
    "unreached code": SHELF
    | {
        "class/right/Shelf.java": write_shelf(more=SAVES),
        "class/wrong/Shelf.java": write_shelf("if (text.length() == 7) return 0;", SAVES),
    },
    "own data": SHELF
    | {
        "class/right/Shelf.java": write_shelf(
            'Files.readAllBytes(Path.of("da" + "ta", "level".concat(".dat")));'
        ),
        "class/right/data/level.dat": "1",
    },
    "allowed spare file": SHELF
    | {
        "task/units.txt": "jam",
        "task/assignment.yml": "confirmed: ['right: may read units.txt']\n",
        "class/right/Shelf.java": write_shelf('Files.readString(Path.of("units.txt"));'),
    },
    "changed starter class": {
        f"{MAIN}Link.java": LINK(""),
        f"{MAIN}Chain.java": CHAIN("0"),
        f"{TEST}ChainTest.java": JUNIT
        + "class ChainTest { @Test void two() { assertEquals(2, Chain.length(new Link(new Link(null)))); } }",
        "task/solution/Chain.java": CHAIN("first == null ? 0 : 1 + length(first.next)"),
        "class/right/Link.java": LINK("boolean isLast() { return next == null; }"),
        "class/right/Chain.java": CHAIN("first.isLast() ? 1 : 1 + length(first.next)"),
    },
    "finished annotation": {
        f"{MAIN}Fragile.java": FRAGILE(""),
        f"{MAIN}Box.java": "public class Box { }",
        f"{TEST}BoxTest.java": JUNIT
        + "class BoxTest { @Test void is() { assertTrue(Box.class.isAnnotationPresent(Fragile.class)); } }",
        "class/right/Fragile.java": FRAGILE("@Retention(RetentionPolicy.RUNTIME)"),
        "class/right/Box.java": "@Fragile public class Box { }",
    },
    "handed utility": {
        f"{MAIN}Coins.java": "public class Coins { public static int worth(int gold) { return 10 * gold; } }",
        f"{MAIN}Prize.java": PRIZE("0"),
        f"{TEST}PrizeTest.java": JUNIT
        + "class PrizeTest { @Test void two() { assertEquals(10, Coins.worth(1));"
        + " assertEquals(20, Prize.total()); } }",
        "task/solution/Prize.java": PRIZE("20"),
        "class/right/Prize.java": PRIZE("Coins.worth(2)"),
    },
}


@pytest.mark.parametrize(
    "case", [pytest.param(name, marks=pytest.mark.lengthy if at else ()) for at, name in enumerate(CASES)]
)
def test_an_exercise_gives_the_points_and_the_doubts_of_grade(url, tmp_path, case):
    made(tmp_path, **CASES[case])
    grades = [*Client(url).grade(tmp_path / "task", tmp_path / "class")]
    course = Course(url, "--attempts", "1")
    for grade in grades:
        course.submit(grade.name)
    students = course.list_students()
    for grade in grades:
        student = students[grade.name]
        assert student.points == grade.points
        assert [each.evidence for each in student.doubts or ()] == [each.evidence for each in grade.doubts]
    right = students["right"]
    assert grades[0].points_max in {
        right.points,
        *(each.evidence[0].other_points for each in right.doubts or ()),
    }


@pytest.mark.lengthy
def test_practice_gives_no_points_if_it_does_not_use_a_changed_class(url, tmp_path):
    made(tmp_path, **CASES["changed starter class"])
    link = run(
        "publish", "--gateway", url, "task", "--practice", "--name", make_unique_name()
    ).stdout.split()[-1]
    result = json.loads(run("submit", "--json", link, "class/right").stdout)["attempt"]["result"]
    assert (result["points"], "Link.java" in result["compiler"].splitlines()[0]) == (None, True)
