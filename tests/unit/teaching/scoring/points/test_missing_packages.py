"""The remedy for a package that no library has."""

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.points.missing_packages import describe_missing_packages
from tests.support.grading_files import made

KILN = "public class Kiln { int heat() { return 30; } }"


def write_test(name, imports=""):
    body = f"@Test void works() {{ new {name}(); }}"
    return f"{imports} import org.junit.jupiter.api.*; class {name}Test {{ {body} }}"


def describe(tmp_path, files, package, solution=(KILN,)):
    folder = made(tmp_path / "task", **{"solution/Kiln.java": KILN, **files})
    return describe_missing_packages(read_assignment(folder), [package], solution)


DRILLS = {
    "KilnTest.java": write_test("Kiln"),
    "ClockTest.java": write_test("Clock"),
    "Clock.java": "import javafx.scene.Node; public class Clock { }",
}


def test_a_drill_that_the_solution_does_not_cover_is_offered_for_leave_out(tmp_path):
    message = describe(tmp_path, DRILLS, "javafx.scene")
    assert "(Clock.java uses it)" in message
    assert "`leave_out: [Clock.java, ClockTest.java]`" in message
    assert "add your solution" not in message


def test_a_test_of_the_solution_needs_its_library(tmp_path):
    files = {**DRILLS, "KilnTest.java": write_test("Kiln", "import org.assertj.core.api.*;")}
    message = describe(tmp_path, files, "org.assertj.core.api")
    assert "(KilnTest.java uses it): put the library's jar" in message
    assert "leave_out" not in message


def test_a_solution_is_asked_for_only_if_there_is_none(tmp_path):
    assert "add your solution" in describe(tmp_path, DRILLS, "javafx.scene", solution=())
