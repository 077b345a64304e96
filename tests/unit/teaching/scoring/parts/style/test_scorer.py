"""Style without a JVM: its preparation, the files of its jobs, its points, and failures around it."""

import base64
import io
import json
import zipfile

import attrs
import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, Runtime, Runtimes
from cluster.api.steps import Work
from cluster.errors import ConfigError, Rejected
from cluster.limits import MIB
from cluster.projects import resolver
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.steps import checkstyle_jars
from cluster.teaching.assignments.steps.environment import prepare_environment
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model.files import File
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.parts.style import scorer as style
from cluster.teaching.scoring.points.responses import Accepted, JobFailure, ProgramOutcome
from cluster.teaching.scoring.points.rubric import Rubric
from cluster.teaching.scoring.tasks.job_queue import JobQueue
from cluster.teaching.scoring.tasks.result_cache import InMemory
from tests.support.folders import made
from tests.support.projects.checkstyle import configuration, module, plugin, pom

LIMITS = LimitsInfo(10, 5, 256 * MIB, MIB, 64, 64 * MIB, 10)
JDKS = tuple(Runtime("java", each, (1,), 1) for each in ("17.0.1", "21.0.1"))
RUNTIMES = Runtimes(JDKS, LIMITS, RequestLimits(16 * MIB, MIB), LIMITS, default_java=17)
MAIN = "src/main/java/"
STARTER = "package shop;\npublic class Cart { }\n"
CART = "package shop;\npublic class Cart { int size; }\n"
PROJECT = {
    "pom.xml": pom(plugin("<configLocation>c.xml</configLocation>")),
    "c.xml": configuration(),
    "src/test/java/shop/CartTest.java": "package shop; class CartTest { Cart c; @Test void pays() { } }",
    f"{MAIN}shop/Cart.java": STARTER,
    "solution/Cart.java": CART,
}
REQUESTED = {"assignment.yml": "style: true"}
POINTS = {"assignment.yml": "style: {points: 5, penalty: 0.5}"}


def write_jar(path, version, java=17):
    with zipfile.ZipFile(path, "w") as jar:
        jar.writestr("com/puppycrawl/tools/checkstyle/Checker.class", bytes(7) + bytes([44 + java]))
        jar.writestr("META-INF/maven/com.puppycrawl.tools/checkstyle/pom.properties", f"version={version}")
        jar.writestr("google_checks.xml", configuration(severity="warning"))
    return path


@pytest.fixture
def prepare(tmp_path, monkeypatch):
    """Maven has each version, and that from 13 on needs the JDK of its number plus 8."""

    def resolve(declared, now):
        version = declared.dependencies[0].version
        return (write_jar(tmp_path / "c.jar", version, max(17, int(version.partition(".")[0]) + 8)),)

    def run(files):
        made(tmp_path / "task", **{**PROJECT, **files})
        return prepare_environment(read_assignment(tmp_path / "task"), RUNTIMES)

    monkeypatch.setattr(resolver, "resolve", resolve)
    monkeypatch.setattr(checkstyle_jars, "PACKAGE_FOLDER", tmp_path)
    return run


def begin(prepared, files):
    """Return the rounds of a submission, and the tasks of the first."""
    tree = [
        File.of(name, each if isinstance(each, bytes) else each.encode()).as_entry(name)
        for name, each in files.items()
    ]
    scorer = style.StyleScorer(Rubric(prepared[0], ()), prepared[1])
    rounds = scorer.score(Submission(Student(""), tree), contents_of(tree))
    return rounds, next(rounds)


def finish(rounds, results):
    with pytest.raises(StopIteration) as end:
        rounds.send(results)
    return end.value.value


def unzip(task):
    archive = zipfile.ZipFile(io.BytesIO(base64.b64decode(task.request.files["project.zip"].base64)))
    return {name: archive.read(name) for name in archive.namelist()}


@pytest.mark.parametrize(("tests", "checked"), [("false", []), ("true", ["MyTest.java"])])
def test_a_plain_folder_has_its_students_tests_checked_only_on_request(prepare, tmp_path, tests, checked):
    test = "import org.junit.Test; public class %s { Cart c; @Test public void pays() { } }"
    settings = f"style: {{config: google_checks.xml, tests: {tests}}}"
    folder = made(tmp_path / "plain", **{"CartTest.java": test % "CartTest", "assignment.yml": settings})
    files = {"Cart.java": test % "Cart", "MyTest.java": test % "MyTest"}
    _rounds, (task,) = begin(prepare_environment(read_assignment(folder), RUNTIMES), files)
    assert task.request.stdin.split() == ["Cart.java", *checked]


def test_a_configuration_with_a_windows_path_finds_the_files_beside_it(prepare):
    rules = configuration(module("SuppressionFilter", file="${config_loc}/skip.xml"))
    files = {"assignment.yml": r"style: {config: a\b\c.xml}", "a/b/c.xml": rules, "a/b/skip.xml": ""}
    assert set(prepare(files)[0].style.runs[0].files) == {"a/b/c.xml", "a/b/skip.xml"}


def test_the_projects_version_runs_on_a_jdk_that_is_new_enough(prepare):
    assignment, _environment = prepare({"assignment.yml": "style: {version: 13.10}"})
    assert (assignment.style.version, assignment.style.java, assignment.warnings) == ("13.10", 21, ())


def test_the_installed_package_replaces_an_unusable_version_and_both_are_named(prepare, tmp_path):
    for name in checkstyle_jars._PACKAGE_JARS:
        write_jar(tmp_path / f"{name}.jar", "8.36.1")
    assignment, _environment = prepare({"assignment.yml": "style: {version: 17.0}"})
    assert assignment.style.version == "8.36.1"
    assert "8.36.1 runs in place of 17.0, so violations may differ: it needs JDK 25" in assignment.warnings[0]
    assignment, _environment = prepare({"assignment.yml": "style: {version: 17.0, config: lost.xml}"})
    assert [each.partition(":")[0] for each in assignment.warnings] == ["style is not checked"]


@pytest.mark.parametrize(
    ("files", "cause"),
    [
        (
            {"pom.xml": pom(plugin("<configLocation>https://course.example/c.xml</configLocation>"))},
            "not fetched",
        ),
        (
            {"c.xml": configuration(module("SuppressionFilter", file="http://course.example/s"))},
            "not fetched",
        ),
        ({"pom.xml": pom(plugin("<configLocation>lost.xml</configLocation>"))}, "has no file lost.xml"),
        ({"pom.xml": pom(plugin("<configLocation>../secret</configLocation>"))}, "has no file ../secret"),
        ({"c.xml": configuration(module("Header", headerFile="../secret"))}, "outside the project"),
        ({"c.xml": "<module"}, "c.xml is not well-formed"),
    ],
)
def test_a_broken_configuration_matters_only_if_assignment_yml_asks_for_style(
    prepare, tmp_path, files, cause
):
    (tmp_path / "secret").write_text(configuration())
    assignment, _environment = prepare(files)
    assert (assignment.style, assignment.warnings) == (None, ())
    assignment, _environment = prepare({**files, **REQUESTED})
    assert cause in assignment.warnings[0]
    with pytest.raises(ConfigError, match=cause):
        prepare({**files, **POINTS})


def test_style_false_turns_checkstyle_off_without_a_warning(prepare):
    assignment, _environment = prepare({"assignment.yml": "style: false"})
    assert (assignment.style, assignment.warnings) == (None, ())


def test_points_for_rules_that_only_warn_are_a_doubt(prepare):
    assignment, _environment = prepare({"assignment.yml": "style: {points: 1, config: google_checks.xml}"})
    assert assignment.warnings[0].answers[0].settings == {"style": {"severity": "warning"}}


def test_a_job_has_the_students_own_sources_as_saved_and_only_the_teachers_configuration(prepare):
    windows = CART.replace("\n", "\r\n\t").encode()
    parameters = (
        "<configLocation>c.xml</configLocation><excludes>**/Gen*</excludes>"
        "<includeTestSourceDirectory>true</includeTestSourceDirectory>"
    )
    files = {
        f"hw/{MAIN}wrong/Basket.java": windows,
        f"hw/{MAIN}shop/Generated.java": "package shop; class Generated { }",
        f"hw/{MAIN}shop/package-info.java": "package shop;",
        "hw/src/test/java/shop/CartTest.java": "package shop; class CartTest { }",
        "hw/src/test/java/shop/OwnTest.java": "package shop; class OwnTest { }",
        "hw/c.xml": "the student's",
        "hw/checkstyle-suppressions.xml": "the student's",
    }
    _rounds, (task,) = begin(prepare({"pom.xml": pom(plugin(parameters))}), files)
    checked = [f"{MAIN}shop/package-info.java", f"{MAIN}wrong/Basket.java", "src/test/java/shop/OwnTest.java"]
    project = unzip(task)
    assert task.request.stdin.split() == checked
    assert [*task.request.files] == ["StyleCheck.java", "project.zip"]
    assert project.keys() == {*checked, f"{MAIN}shop/Generated.java", "c.xml"}
    assert (project[checked[1]], project["c.xml"].decode()) == (windows, PROJECT["c.xml"])


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "cp1252"])
def test_an_uploaded_file_gets_its_folder_its_name_and_the_projects_encoding(prepare, encoding):
    text = f"{CART}// Größe\n".replace("\n", "\r\n")
    _rounds, (task,) = begin(prepare({}), {"Cart (1).java": text.encode(encoding)})
    assert unzip(task)[f"{MAIN}shop/Cart.java"] == text.encode()


def report(violations=0, failure_line=None):
    failures = [] if failure_line is None else [{"file": 0, "line": failure_line, "message": "unexpected"}]
    return ProgramOutcome("ok", report=json.dumps({"violations": violations, "failures": failures}))


@pytest.mark.parametrize(
    ("source", "result", "points"),
    [
        (CART, report(), 5),
        (CART, report(3), 3.5),
        (CART, report(3000), 0),
        (STARTER, report(), 0),
        ("// nothing", report(), 0),
        (CART, report(failure_line=2), 0),
        (CART, report(failure_line=0), None),
        (CART, report(10, failure_line=0), 0),
        (CART, ProgramOutcome("time_limit"), None),
        (CART, ProgramOutcome("refused", "no node has it"), None),
    ],
)
def test_points_follow_the_report_and_only_if_the_assignment_gives_some(prepare, source, result, points):
    for files, expected in (({}, 0), (POINTS, points)):
        part = finish(begin(prepare(files), {"Cart.java": source})[0], [result])
        assert part.points == expected
        assert part.trouble or points is not None


@pytest.mark.parametrize(
    "problem",
    [None, JobFailure("too large", 413), JobFailure("too high", 422, "$.limits.cpu_s")],
    ids=["upload", "size", "limit"],
)
def test_a_gateway_that_refuses_the_job_stops_only_style(prepare, problem):
    assignment, environment = prepare(REQUESTED)
    steps = JobQueue("", InMemory()).run(style.verify(Rubric(assignment, ()), environment))

    def take_steps():
        step = next(steps)
        while True:
            if isinstance(step, Work):
                step = steps.send(step.call())
            elif problem is None:
                step = steps.throw(Rejected(413, "the quota is full"))
            else:
                step = steps.send([Accepted(problem=problem)])

    with pytest.raises(StopIteration) as end:
        take_steps()
    rubric = end.value.value
    assert (rubric.parts, rubric.assignment) == ({}, attrs.evolve(assignment, style=None))
    assert (problem.detail if problem else "the quota is full") in rubric.warnings[0]
