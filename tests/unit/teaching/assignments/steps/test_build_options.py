"""The build's test settings, the tests' timeouts and the declared JUnit in the requests of `grade`."""

from __future__ import annotations

import json

import pytest

from cluster.client import Client
from cluster.limits import MIB
from cluster.projects import resolver
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF

TEST = "src/test/java/BankTest.java"
TESTS = 'class BankTest { Bank b; @Test void pays() { } @Tag("bonus") @Test void owes() { } }'
REPEATED = "class BankTest { @Test void pays() { } @Timeout(20) @RepeatedTest(3) void owes() { } }"
PLAIN_FIELDS = {"files", "protected", "strict", "trusted"}
NEWER_JUNIT = {
    "build.gradle": "dependencies { testImplementation 'org.junit.jupiter:junit-jupiter:5.11.4' }",
    TEST: f"import org.junit.FieldSource; {TESTS}",
}
NEEDS_NEWER = f"{FULL} // needs JUnit 5.11"


@pytest.fixture
def run(url, gateway, tmp_path, monkeypatch):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    gateway.limits |= {"cpu_s": 5, "wall_s": 10}
    gateway.limits_max = gateway.limits | {"cpu_s": 60, "wall_s": 60, "memory_bytes": 512 * MIB}
    gateway.libraries.append({"name": "junit5", "packages": [], "java": ["17"], "versions": ["5.9.2"]})

    def grade(files, source=HALF):
        made(tmp_path / "task", **{TEST: TESTS, **files})
        made(tmp_path / "class", **{"ann/Bank.java": source})
        (result,) = Client(url).grade(tmp_path / "task", tmp_path / "class")
        return result, "\n".join(map(str, result.rubric.warnings))

    return grade


@pytest.fixture
def maven(tmp_path, monkeypatch):
    (tmp_path / "junit.jar").write_bytes(b"jar")
    monkeypatch.setattr(resolver, "resolve", lambda _declared: (tmp_path / "junit.jar",))


def test_a_plain_project_adds_nothing_to_its_requests(run, gateway):
    _grade, warnings = run({"build.gradle": "plugins { id 'java' }\ntest { useJUnitPlatform() }"})
    request = gateway.last_program
    assert (warnings, request["java"], set(request["unit_tests"])) == ("", {"assertions": True}, PLAIN_FIELDS)
    assert "limits" not in request


def test_options_reach_the_request_and_the_rest_is_named(run, gateway):
    script = """plugins { id 'pmd' }\ncompileJava.options.compilerArgs << '-parameters'
        test { jvmArgs '-Da=1', '-Xmx1g' }"""
    _grade, warnings = run({"build.gradle": script})
    assert gateway.last_program["java"] == {"assertions": True, "parameters": True, "properties": {"a": "1"}}
    assert gateway.last_program["limits"] == {"memory_bytes": 512 * MIB}
    assert ("pmd" in warnings, "-Xmx is 1024 MiB" in warnings) == (False, True)


@pytest.mark.exhaustive
@pytest.mark.parametrize(
    ("tags", "settings", "maximum"),
    [
        ("excludeTags 'bonus'", "", 1),
        ("excludeTags 'bonus'", "test_files: [BankTest.java]", 2),
        ("excludeTags 'bonus'", "points: {owes: 5}", 6),
        ("excludeTags 'bonus'", "groups: [{tests: 'Bank*.ow*', points: 3}]", 4),
        ("excludeTags 'bonus'", "points: {owes: 0, '*': 1}", 1),
        ("excludeTags 'bonus'", "points: {'*': 1}", 1),
        ("includeTags 'other'", "", 2),
    ],
)
def test_excluded_tests_do_not_count_unless_assignment_yml_names_them_or_none_is_left(
    run, tags, settings, maximum
):
    grade, _warnings = run(
        {"build.gradle": f"test {{ useJUnitPlatform {{ {tags} }} }}", "assignment.yml": settings}
    )
    assert (grade.points, grade.points_max) == (1, maximum)


def test_a_class_that_a_classroom_command_names_counts_despite_the_poms_exclusion(run):
    pom = "<project><properties><surefire.excludes>BankTest</surefire.excludes></properties></project>"
    step = {"name": "a", "run": "mvn test -Dtest=BankTest#pays", "points": 3}
    other = {"src/test/java/OtherTest.java": "class OtherTest { @Test void other() { } }"}
    grade, _warnings = run(
        {"pom.xml": pom, ".github/classroom/autograding.json": json.dumps({"tests": [step]}), **other}
    )
    assert (grade.points, grade.points_max) == (3, 3)


@pytest.mark.parametrize(("release", "points"), [(17, 0), (16, None)])
def test_without_the_jdk_for_preview_features_a_compile_error_gets_no_grade(run, gateway, release, points):
    script = f"sourceCompatibility = {release}\ntest {{ jvmArgs '--enable-preview' }}"
    grade, _warnings = run({"build.gradle": script}, f"{FULL} // does not compile")
    assert (grade.points, "preview" in gateway.last_program["java"]) == (points, release == 17)


def test_a_timeout_raises_the_limits_of_each_invocation(run, gateway):
    run({TEST: REPEATED}, f"{HALF} // runs")
    assert gateway.last_program["limits"] == {"cpu_s": 22, "wall_s": 44}
    assert gateway.last_program["unit_tests"]["limits_per_invocation"]


def test_explicit_limits_win_over_timeouts(run, gateway):
    run({TEST: REPEATED, "assignment.yml": "limits: {cpu_s: 2}"})
    assert (gateway.last_program["limits"], set(gateway.last_program["unit_tests"])) == (
        {"cpu_s": 2},
        PLAIN_FIELDS,
    )


@pytest.mark.parametrize(("settings", "size"), [("", 8 * MIB), ("limits: {output_bytes: 1000}", 1000)])
def test_unit_tests_may_print_as_much_as_the_cluster_allows(run, gateway, settings, size):
    gateway.limits_max |= {"output_bytes": 8 * MIB}
    run({"assignment.yml": settings})
    assert gateway.last_program["limits"] == {"output_bytes": size}


def test_a_timeout_beyond_the_maximum_is_named(run, gateway):
    grade, warnings = run({TEST: REPEATED.replace("20", "90")})
    assert (grade.points, gateway.last_program["limits"]) == (1, {"cpu_s": 60, "wall_s": 60})
    assert "at most 60 s" in warnings


def test_a_test_that_the_cluster_stops_before_its_own_timeout_is_a_doubt(run, gateway, monkeypatch):
    list_units = gateway._units

    def time_out(program, text):
        return (each | {"verdict": "time_limit"} for each in list_units(program, text))

    monkeypatch.setattr(gateway, "_units", time_out)
    assert run({TEST: REPEATED})[0].points == 0
    grade, _warnings = run({TEST: REPEATED.replace("20", "90")})
    (doubt,) = grade.doubts
    assert (grade.points, "at most 60 s" in doubt.cause) == (None, True)
    assert run({"assignment.yml": json.dumps(doubt.answers[1].settings)})[0].points == 0
    assert run({"assignment.yml": "limits: {cpu_s: 60}"})[0].points == 0


@pytest.mark.usefixtures("maven")
def test_a_newer_junit_that_maven_resolves_runs_the_tests(run, gateway):
    grade, _warnings = run({**NEWER_JUNIT, "assignment.yml": "unprotected: true"}, NEEDS_NEWER)
    assert (grade.points, gateway.last_program["unit_tests"]["junit"]) == (2, ["junit.jar"])


def test_without_maven_tests_that_fit_the_clusters_junit_are_graded_without_a_warning(run):
    grade, warnings = run(NEWER_JUNIT)
    assert (grade.points, warnings) == (1, "")


@pytest.mark.usefixtures("maven")
@pytest.mark.parametrize(
    ("settings", "cause"), [("", "`unprotected: true`"), ("unprotected: true", "can't run it")]
)
def test_tests_that_need_an_unusable_junit_give_no_grade_and_name_both_versions(
    run, gateway, settings, cause
):
    gateway.refuses_junit = bool(settings)
    grade, _warnings = run({**NEWER_JUNIT, "assignment.yml": settings}, NEEDS_NEWER)
    assert grade.points is None
    assert [word in grade.trouble for word in ("JUnit 5.9.2", "JUnit 5.11.4", cause)] == [True] * 3
