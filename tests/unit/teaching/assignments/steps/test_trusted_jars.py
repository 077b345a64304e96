"""The classes of jars that protected tests trust without a setting."""

import io
import zipfile

import pytest

from cluster.teaching.assignments.steps.trusted_jars import trust_jars
from cluster.teaching.scoring.model.assignment import Assignment, Role, SourceFile
from cluster.teaching.scoring.model.settings import Settings
from cluster.teaching.scoring.points.protection import Policy
from cluster.teaching.scoring.points.responses import ProgramOutcome, Reason


def pack(paths, constants):
    with zipfile.ZipFile(data := io.BytesIO(), "w", zipfile.ZIP_DEFLATED) as jar:
        for path in paths.split():
            jar.writestr(f"{path}.class", f"{path} {constants}")
    return data.getvalue()


JARS = {
    "plain.jar": pack(
        "course/Queue course/Bag course/Check course/Item course/BagSolution course/Bank",
        "java/lang/invoke/MethodHandles$Lookup java/lang/reflect/Array",
    ),
    "json.jar": pack("com/json/Writer", "java/lang/reflect/Field"),
    "loader.jar": pack("lib/Plugins", "forName (Ljava/lang/String;)Ljava/lang/Class;"),
    "module.jar": pack("lib/Modules", "forName (Ljava/lang/Module;Ljava/lang/String;)Ljava/lang/Class;"),
    "bundle.jar": pack("lib/Texts", "getBundle (Ljava/lang/String;)Ljava/util/ResourceBundle;"),
    "junit.jar": pack("org/junit/Assert", ""),
    "wrapper.jar": pack("Saver", "com/json/Writer"),
}


TEST = "import course.*; class Checks { Item item = Check.of(); }"


def trust(used):
    test = SourceFile("Checks.java", "Checks.java", TEST, frozenset({"Checks"}), Role.TEST)
    assignment = Assignment("", Settings(), "", (test,), jars=JARS, solution=("Bank.java",) if used else ())
    result = ProgramOutcome("ok", unverified=tuple(Reason("api", "Bank.java", 1, name) for name in used))
    return trust_jars(Policy(True, submitted=frozenset({"Bank"})), assignment, result).trusted


def test_solution_trusts_a_whole_jar_apart_from_the_tests_classes_and_solutions():
    assert trust(["course.Queue"]) == {"course.Queue", "course.Bag"}
    assert trust(["course.Check"]) == {"course.Queue", "course.Bag", "course.Check"}


def test_without_a_solution_the_classes_of_the_tests_objects_are_trusted_too():
    assert trust([]) == {"course.Queue", "course.Bag", "course.Item"}


@pytest.mark.parametrize(
    "used", ["com.json.Writer", "Saver", "lib.Plugins", "lib.Modules", "lib.Texts", "org.junit.Assert"]
)
def test_jar_that_reaches_reflection_or_belongs_to_junit_is_never_trusted(used):
    assert not trust([used])
