"""The remedy for a package that no library has."""

from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.model.assignment import Environment
from cluster.teaching.scoring.model.settings import JavaSettings
from cluster.teaching.scoring.points.missing_packages import doubt_missing_packages
from tests.support.folders import made

KILN = "public class Kiln { int heat() { return 30; } }"


def write_test(name, imports=""):
    body = f"@Test void works() {{ new {name}(); }}"
    return f"{imports} import org.junit.jupiter.api.*; class {name}Test {{ {body} }}"


def doubt(tmp_path, files, package, solution=(KILN,), groups=()):
    folder = made(tmp_path / "task", **{"solution/Kiln.java": KILN, **files})
    environment = Environment(JavaSettings(), "", 100, unresolved_groups=groups)
    return doubt_missing_packages(read_assignment(folder), environment, [package], solution)


def write_drills(package):
    return {
        "KilnTest.java": write_test("Kiln"),
        "ClockTest.java": write_test("Clock"),
        "Clock.java": f"import {package}.Node; public class Clock {{ }}",
    }


def test_a_drill_that_the_solution_does_not_cover_is_offered_for_leave_out(tmp_path):
    found = doubt(tmp_path, write_drills("org.web"), "org.web")
    assert "(Clock.java uses it)" in found.cause
    assert [each.settings for each in found.answers] == [{}, {"leave_out": ["Clock.java", "ClockTest.java"]}]


def test_a_test_of_the_solution_needs_its_library(tmp_path):
    files = {**write_drills("org.web"), "KilnTest.java": write_test("Kiln", "import org.assertj.core.api.*;")}
    (answer,) = doubt(tmp_path, files, "org.assertj.core.api").answers
    assert answer.meaning.startswith("Put the library's jar")


def test_a_solution_is_asked_for_if_there_is_none(tmp_path):
    _library, solution = doubt(tmp_path, write_drills("org.web"), "org.web", solution=()).answers
    assert "add your solution" in solution.meaning


def test_the_files_and_the_dependency_of_javafx_are_left_out_even_without_a_solution(tmp_path):
    found = doubt(tmp_path, write_drills("javafx.scene"), "javafx.scene", (), groups=("org.openjfx",))
    step, omit = found.answers
    assert omit.settings == {"leave_out": ["Clock.java", "ClockTest.java"], "dependencies": []}
    assert step.meaning.startswith("JavaFX's windows do not run here")
