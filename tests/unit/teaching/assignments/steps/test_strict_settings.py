"""One refusal has all settings that strict tests lack."""

from tests.support.grading_course import FULL, STUB, TESTS
from tests.support.grading_files import made

STRICT = "protected: true\nstrict: true\n"
AUDIT = "class Audit { Log log; }"
PROJECT = {
    "pom.xml": "<project/>",
    "src/test/java/Checks.java": TESTS,
    "src/main/java/Bank.java": STUB,
    "src/main/java/Audit.java": AUDIT,
    "src/main/java/Log.java": "interface Log { }",
    "src/main/resources/rates, [old].txt": "1",
    "lib/course.jar": "course/Io.class",
    "solution/Audit.java": AUDIT,
    "solution/Bank.java": f"{FULL} class Uses {{ Audit audit; }}",
}


def list_settings(output):
    _first, *lines = output.partition("Error: ")[2].splitlines()
    return [line for line in lines if not line.startswith("#")]


def test_settings_of_the_refusal_are_enough_once_they_are_pasted(command, tmp_path):
    made(tmp_path / "task", **PROJECT, **{"assignment.yml": STRICT})
    refused = command("--check", "task")
    assert refused.exit_code == 78
    assert list_settings(refused.stderr) == [
        "student_files: [src/main/java/Bank.java]",
        "provided_files: [src/main/java/Audit.java, 'src/main/resources/rates, [[]old].txt']",
        "trusted: [Audit, Log]",
    ]
    made(tmp_path / "task", **{"assignment.yml": STRICT + refused.stderr.partition("there\n")[2]})
    assert command("--check", "task").exit_code == 0


def test_refusal_also_has_the_jars_and_apis_that_the_solutions_run_shows(command, tmp_path):
    solution = f"{FULL} // reason api course.Io\n// reason api java.lang.Class.forName"
    made(tmp_path / "task", **PROJECT | {"solution/Bank.java": solution, "assignment.yml": STRICT})
    *_roles, trusted, protected = list_settings(command("--check", "task").stderr)
    assert trusted == "trusted: [course.Io]"
    assert protected.endswith("reflection]")
