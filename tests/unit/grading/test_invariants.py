"""The invariants of an export: equal tests, no points for the teacher's code, a sound setup."""

import json

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.errors import ConfigError, Unavailable
from cluster.grading.scoring.grades import find_mock_limit
from cluster.grading.scoring.responses import RunResult, UnitResult
from cluster.grading.steps.course import InMemory
from tests.support.grading_gateway import GradingGateway, serving
from tests.unit.grading.test_assignment import made

TESTS = """import org.junit.jupiter.api.Test;
class Checks { Bank bank; Audit audit; @Test void pays() { } @Test void owes() { } }"""
FULL = "class Bank { void pays() { } void owes() { } }"
HALF = "class Bank { void pays() { } }"
STUB = "class Bank { }"


@pytest.fixture
def gateway():
    return GradingGateway()


@pytest.fixture
def url(gateway):
    with serving(gateway) as address:
        yield address


@pytest.fixture
def grade(url, tmp_path):
    def run(assignment, kept=None, **students):
        made(tmp_path / "task", **assignment)
        made(tmp_path / "class", **{f"{name}/Bank.java": text for name, text in students.items()})
        grades = Client(url).grade(tmp_path / "task", tmp_path / "class", kept=kept)
        return {each.name: (each.points, each.points_max) for each in grades}

    return run


@pytest.fixture
def command(url, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    return lambda *arguments: CliRunner().invoke(main, ["grade", "--gateway", url, *arguments])


def test_a_test_that_does_not_run_fails_even_for_a_single_submission(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // hides owes") == {"ann": (1, 2)}


@pytest.mark.parametrize("folder", ["", "src/", "src/main/java/"])
def test_the_teachers_version_of_a_class_earns_nothing(grade, folder):
    tests = "src/test/java/" if "main" in folder else ""
    assignment = {f"{tests}Checks.java": TESTS, f"{folder}Bank.java": FULL}
    assert grade(assignment, ann=STUB, bo=HALF) == {"ann": (0, 2), "bo": (1, 2)}


def test_a_provided_class_that_passes_tests_by_itself_needs_a_setting(grade):
    assignment = {"Checks.java": TESTS, "Audit.java": "class Audit { void owes() { } }"}
    with pytest.raises(
        ConfigError, match=r"empty submission passes Checks.owes(.|\n)*student_files: \[Audit"
    ):
        grade(assignment, ann=HALF)
    assert grade({"assignment.yml": "student_files: [Audit.java]"}, ann=HALF) == {"ann": (1, 2)}


def test_a_student_cannot_replace_a_provided_class(grade, tmp_path):
    made(tmp_path, **{"class/bo/Audit.java": "class Audit { void owes() { } }"})
    assignment = {"Checks.java": TESTS, "Audit.java": "class Audit { }"}
    assert grade(assignment, ann=HALF, bo=HALF) == {"ann": (1, 2), "bo": (1, 2)}
    made(tmp_path, **{"class/ann/Audit.java": "class Audit { int other; }"})
    with pytest.raises(ConfigError, match="Of 2 submissions, 2 change it"):
        grade({})


def test_an_empty_submission_may_time_out_only_if_no_provided_code_is_in_doubt(grade, gateway):
    gateway.slow_marker = "EmptySubmission"
    assert grade({"Checks.java": TESTS, "solution/Bank.java": FULL}, ann=HALF) == {"ann": (1, 2)}
    with pytest.raises(Unavailable, match="the empty submission has no result"):
        grade({"Audit.java": "class Audit { }"})


def test_graded_test_gives_weights(grade, gateway):
    tests = "import com.gradescope.jh61b.grader.GradedTest;\n" + TESTS
    tests = tests.replace("@Test void pays", '@GradedTest(name = "a, b", max_score = 9) @Test void pays')
    assert grade({"Checks.java": tests}, ann=HALF) == {"ann": (9, 10)}
    assert "com/gradescope/jh61b/grader/GradedTest.java" in gateway.last_program["unit_tests"]["files"]
    assert gateway.last_program["java"] == {"assertions": True}


def test_a_new_jdk_or_jar_invalidates_cached_results(grade, gateway):
    kept, runs = InMemory(), []
    for jdk, jar in (("17.0.1", "a"), ("17.0.1", "a"), ("17.0.2", "a"), ("17.0.2", "b")):
        gateway.jdks = [jdk]
        grade({"Checks.java": TESTS, "lib/course.jar": jar}, kept, ann=HALF)
        runs.append(gateway.ran["pays"])
    assert runs == [2, 2, 4, 6]


def test_a_new_version_of_a_built_in_library_invalidates_cached_results(grade, gateway):
    kept, runs = InMemory(), []
    for digest in ("a", "a", "b"):
        gateway.libraries = [{"name": "junit5", "packages": [], "java": gateway.jdks, "digests": [digest]}]
        grade({"Checks.java": TESTS}, kept, ann=HALF)
        runs.append(gateway.ran["pays"])
    assert runs == [2, 2, 4]


def test_data_files_that_exceed_the_limit_of_a_batch_cost_nobody_a_grade(grade, gateway):
    gateway.batch_max = 2
    students = {name: f"{HALF} // {name}" for name in ("ann", "bo", "cy", "di", "ed")}
    assert grade({"Checks.java": TESTS, "words.txt": "a" * 5000}, **students) == dict.fromkeys(
        students, (1, 2)
    )
    gateway.batch_max = 0
    with pytest.raises(ConfigError, match=r"too many bytes(.|\n)*list unused files under `leave_out`"):
        grade({})


def test_the_projects_java_release_selects_a_jdk(grade, gateway):
    pom = "<project><properties><maven.compiler.release>21</maven.compiler.release></properties></project>"
    assert grade({"pom.xml": pom, "src/test/java/Checks.java": TESTS}, ann=HALF) == {"ann": (1, 2)}
    gateway.jdks += ["25"]
    grade({})
    assert gateway.last_program["java"]["version"] == 25


def test_a_project_for_a_missing_jdk_with_its_own_lombok_package_gets_only_a_warning(command, tmp_path):
    pom = "<project><properties><maven.compiler.release>21</maven.compiler.release></properties></project>"
    files = {
        "task/pom.xml": pom,
        "task/src/test/java/Checks.java": f"import lombok.Own; {TESTS}",
        "task/src/test/java/lombok/Own.java": "package lombok; public class Own { }",
        "class/ann/Bank.java": HALF,
    }
    made(tmp_path, **files)
    result = command("task", "class")
    assert (result.exit_code, "needs Java 21, and the cluster has 17" in result.output) == (0, True)


def test_newer_java_costs_points_only_if_the_assignment_names_its_version(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // needs Java 21") == {"ann": (None, 2)}
    assert grade({"assignment.yml": "java: 17"}) == {"ann": (0, 2)}


def test_a_hint_about_a_library_leaves_the_submission_graded(grade):
    assert grade({"Checks.java": TESTS}, ann=f"{FULL} // needs Mockito 5") == {"ann": (0, 2)}


def test_without_maven_only_submissions_that_need_the_library_stay_ungraded(grade, monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    build = 'dependencies {\n implementation "org.absent:absent:1"\n}'
    assignment = {"build.gradle": build, "src/test/java/Checks.java": TESTS}
    assert grade(assignment, ann=HALF, bo=f"import org.absent.A; {HALF}") == {"ann": (1, 2), "bo": (None, 2)}


def test_a_module_that_a_cluster_library_lacks_reports_mavens_error(grade, gateway, monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    gateway.libraries.append({"name": "absent", "packages": ["org.absent"], "java": ["17"]})
    build = 'dependencies {\n testImplementation "org.absent:absent-addon:1"\n}'
    tests = f"import org.absent.Check; {TESTS}"
    with pytest.raises(ConfigError, match=r"needs the package org.absent(.|\n)*Maven is needed"):
        grade({"build.gradle": build, "src/test/java/Checks.java": tests}, ann=HALF)


@pytest.mark.parametrize(
    ("change", "message"),
    [
        ({"task/Checks.java": f"import org.absent.Check; {TESTS}"}, "needs the package org.absent"),
        ({"task/solution/Bank.java": "class Bank { does not compile }"}, "do not compile or link"),
        ({"task/Checks.java": f"import lombok.SneakyThrows; {TESTS}"}, "Lombok is not supported"),
        ({"task/Checks.java": TESTS.replace("@Test", "@Disabled @Test")}, "all tests are disabled"),
        ({"task/assignment.yml": "hidden: [owez]"}, "no test is called `owez`"),
    ],
)
def test_a_broken_assignment_leaves_no_import_file(command, tmp_path, change, message):
    made(tmp_path, **{"task/Checks.java": TESTS, "class/Ann Lee_1_assignsubmission_file/Bank.java": HALF})
    assert command("task", "class").exit_code == 0
    made(tmp_path, **change)
    result = command("task", "class")
    assert (result.exit_code, message in result.stderr) == (78, True), result.output
    assert not (tmp_path / "task-results/moodle.csv").exists()


def test_check_lists_roles_and_runs_the_solution(command, tmp_path):
    made(tmp_path / "task", **{"Checks.java": TESTS, "Bank.java": STUB, "solution/Bank.java": FULL})
    result = command("--check", "task")
    rows = [line.split()[:3] for line in result.stdout.splitlines()]
    assert result.exit_code == 0, result.output
    assert ["Bank.java", "student", "the"] in rows
    assert ["Checks.owes", "1", "passed"] in rows
    made(tmp_path, **{"task/solution/Bank.java": HALF})
    assert command("--check", "task").exit_code == 1


def test_only_the_teacher_sees_why_a_hidden_test_failed(command, tmp_path):
    source = f"{HALF} // </pre><script>alert(1)</script>"
    files = {
        "task/Checks.java": TESTS,
        "task/assignment.yml": "hidden: [owes]",
        "class/ann/Bank.java": source,
    }
    made(tmp_path, **files)
    assert command("task", "class").exit_code == 0
    results = tmp_path / "task-results"
    for path in [*(results / "ann").iterdir(), results / "moodle.csv"]:
        assert "owes" in path.read_text()
        assert "but was" not in path.read_text(), path
    gradescope = json.loads((results / "ann/results.json").read_text())
    assert (gradescope["score"], [test["status"] for test in gradescope["tests"]]) == (
        1,
        ["passed", "failed"],
    )
    report = (results / "report.html").read_text()
    assert "but was: &lt;2&gt;" in report
    assert "&lt;script&gt;alert(1)" in report
    assert "<script>alert" not in report


@pytest.mark.parametrize(
    ("trace", "found"),
    [("MockitoException: \nCannot mock/spy class Point\n", True), ("AssertionError: expected 2", False)],
)
def test_a_limit_of_the_mock_maker_is_told_from_a_failure(trace, found):
    result = RunResult("tests_failed", unit_tests=(UnitResult("Checks", "pays()", "error", trace=trace),))
    assert bool(find_mock_limit(result)) is found


def test_the_teacher_is_told_of_disabled_tests(command, tmp_path):
    tests = TESTS.replace("@Test void owes", "@Disabled @Test void owes")
    made(tmp_path, **{"task/Checks.java": tests, "class/ann/Bank.java": HALF})
    assert "1 of 2 tests are disabled or skipped (Checks.owes)" in command("task", "class").stderr


def test_a_students_copy_of_the_assignments_data_counts_towards_no_limit(command, tmp_path, monkeypatch):
    monkeypatch.setattr("cluster.grading.files.contents.TOTAL_MAX", 1000)
    copies = {f"{folder}/words.txt": "a" * 2000 for folder in ("task", "class/ann")}
    own = {f"class/bo/{number}.txt": "b" * 2000 for number in range(5)}
    sources = {"task/Checks.java": TESTS, "class/ann/Bank.java": FULL, "class/bo/Bank.java": FULL}
    made(tmp_path, **copies, **own, **sources)
    rows = [line.split(maxsplit=3) for line in command("task", "class").stdout.splitlines()]
    assert ["ann", "2/2", "2/2"] in rows
    remark = "0.txt, 1.txt, 2.txt, ... were left out: there are too many data files, or too large ones"
    assert ["bo", "2/2", "2/2", remark] in rows
