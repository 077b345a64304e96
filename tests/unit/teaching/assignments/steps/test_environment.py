"""The choice of the JDK and the libraries."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, TESTS


@pytest.mark.parametrize(("java", "release"), [("{}", 21), ("{release: 11}", 11), ("{preview: true}", None)])
def test_the_projects_java_release_selects_a_jdk_and_is_passed_to_it(grade, gateway, java, release):
    pom = "<project><properties><maven.compiler.release>21</maven.compiler.release></properties></project>"
    assert grade({"pom.xml": pom, "src/test/java/Checks.java": TESTS}, ann=HALF) == {"ann": (1, 2)}
    gateway.jdks += ["25"]
    grade({"assignment.yml": f"java: {java}"})
    assert (gateway.last_program["java"]["version"], gateway.last_program["java"].get("release")) == (
        25,
        release,
    )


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


def test_without_maven_only_submissions_that_need_the_library_stay_ungraded(grade, monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    build = 'dependencies {\n implementation "org.absent:absent:1"\n}'
    assignment = {"build.gradle": build, "src/test/java/Checks.java": TESTS}
    grades = grade(assignment, ann=HALF, bo=f"import org.absent.A; {HALF}", cy=FULL)
    assert grades == {"ann": (1, 2), "bo": (None, 2), "cy": (2, 2)}


def test_a_module_that_a_cluster_library_lacks_reports_mavens_error(grade, gateway, monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    gateway.libraries.append({"name": "absent", "packages": ["org.absent"], "java": ["17"]})
    build = 'dependencies {\n testImplementation "org.absent:absent-addon:1"\n}'
    tests = f"import org.absent.Audit; {TESTS}"
    with pytest.raises(ConfigError, match=r"needs the package org.absent(.|\n)*Maven is needed"):
        grade({"build.gradle": build, "src/test/java/Checks.java": tests}, ann=HALF)


@pytest.mark.parametrize("coordinate", ["school:driver:1", "driver"])
def test_an_error_about_dependencies_names_their_line(command, coordinate, monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    settings = f"title: Bank\ndependencies: ['{coordinate}']"
    made(tmp_path / "task", **{"Checks.java": TESTS, "assignment.yml": settings})
    error = command("--check", "task").stderr
    assert error.startswith("Error: assignment.yml: dependencies: ")
    assert error.endswith(" (line 2)\n")
