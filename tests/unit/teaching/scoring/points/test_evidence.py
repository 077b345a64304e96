"""With an unresolved dependency, a failed test counts only if some program passes it."""

import pytest

from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.scoring.published.version import encode_version
from tests.support.folders import made
from tests.support.projects.zips import zip_bytes
from tests.support.teaching.grading_course import FULL, HALF, TESTS

UNRESOLVED = {
    "build.gradle": 'dependencies {\n implementation "school:driver:1"\n}',
    "src/test/java/Checks.java": TESTS,
}
CONNECTS = "Object db = java.sql.DriverManager.getDrivers();"
DRIVER = zip_bytes({"school/Driver.class": ""})


@pytest.fixture(autouse=True)
def without_maven(monkeypatch, tmp_path):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))


def test_a_test_that_nobody_passes_leaves_the_grades_empty(grade):
    assert grade(UNRESOLVED, ann=HALF, bo=HALF + "// bo") == {"ann": (None, 2), "bo": (None, 2)}


@pytest.mark.parametrize("name", ["abe", "zoe"])
def test_an_earlier_or_later_submission_is_evidence(grade, name):
    assert grade(UNRESOLVED, mia=HALF, **{name: FULL}) == {"mia": (1, 2), name: (2, 2)}


def test_the_solution_is_evidence(grade):
    assert grade({**UNRESOLVED, "solution/Bank.java": FULL}, ann=HALF) == {"ann": (1, 2)}


def test_no_evidence_is_needed_once_the_teacher_drops_the_dependency(grade):
    assert grade({**UNRESOLVED, "assignment.yml": "dependencies: []"}, ann=HALF) == {"ann": (1, 2)}


def test_the_command_names_the_remedy_once_and_exits_with_78(command, tmp_path):
    made(tmp_path / "task", **UNRESOLVED)
    made(tmp_path / "class", **{f"{name}/Bank.java": HALF for name in ("ann", "bo")})
    result = command("task", "class")
    assert (result.exit_code, result.output.count("`dependencies: []`")) == (78, 1)
    assert "affects: ann, bo\n" in result.stderr


@pytest.mark.parametrize("files", [{}, {"src/main/java/Unused.java": f"class Unused {{ {CONNECTS} }}"}])
def test_publish_only_warns_of_a_dependency_that_no_test_reaches(url, tmp_path, files):
    version, warnings = Client(url).prepare_exercise(made(tmp_path / "task", **UNRESOLVED, **files))
    assert any("imports the unresolved dependency gets no grade" in warning for warning in warnings)
    assert b"unresolved_groups" not in encode_version(version)


@pytest.mark.parametrize(
    "remedy",
    [{"solution/Bank.java": FULL}, {"assignment.yml": "dependencies: []"}, {"lib/db.jar": DRIVER}],
    ids=["solution", "setting", "jar"],
)
def test_publish_refuses_a_missing_driver_until_a_remedy_is_applied(url, tmp_path, remedy):
    task = made(
        tmp_path / "task", **UNRESOLVED, **{"src/main/java/Bank.java": f"class Bank {{ {CONNECTS} }}"}
    )
    with pytest.raises(ConfigError, match=r"driver is needed in src/main/java/Bank\.java"):
        Client(url).prepare_exercise(task)
    assert Client(url).prepare_exercise(made(task, **remedy))[0].points_max == 2


def test_publish_refuses_a_missing_package_only_if_an_unresolved_dependency_may_have_it(url, tmp_path):
    files = {
        **UNRESOLVED,
        "src/test/java/Checks.java": f"package org.absent.course; import org.absent.Audit; {TESTS}",
    }
    _version, warnings = Client(url).prepare_exercise(made(tmp_path / "task", **files))
    assert any("needs the package org.absent" in warning for warning in warnings)
    made(tmp_path / "task", **{"build.gradle": UNRESOLVED["build.gradle"].replace("school", "org.absent")})
    with pytest.raises(ConfigError, match=r"needs the package org\.absent"):
        Client(url).prepare_exercise(tmp_path / "task")


def test_a_missing_package_beside_the_assignments_own_is_not_taken_for_the_students(grade, url, tmp_path):
    assignment = {"Checks.java": f"package org.absent.course; import org.absent.Audit; {TESTS}"}
    with pytest.raises(ConfigError, match=r"needs the package org\.absent"):
        grade(assignment, ann=HALF)
    _version, warnings = Client(url).prepare_exercise(tmp_path / "task")
    assert any("needs the package org.absent" in warning for warning in warnings)
