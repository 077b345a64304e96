"""The planner, and the agreement of `test` and `grade` about the tests of a project."""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest

from cluster.api.schemas import LimitsInfo, RequestLimits, Runtime, Runtimes
from cluster.cli.project_tests import read_module_files
from cluster.cli.testing.schedule import Schedule
from cluster.limits import MIB
from cluster.projects.build import read_build_settings
from cluster.projects.model import read_project
from cluster.projects.plan import plan_java, plan_jvm_options, plan_limits
from cluster.projects.settings import BuildSettings
from tests.support.folders import made

LAYOUTS = json.loads(
    (Path(__file__).parents[2] / "support/projects/project_layouts.json").read_text(encoding="utf-8")
)
JDKS = tuple(Runtime("java", version, (), 1) for version in ("17.0.2", "21", "25-ea"))
RUNTIMES = Runtimes(
    JDKS,
    LimitsInfo(10, 5, 256 * MIB, 1, 1, 1, 10),
    RequestLimits(1, 1),
    LimitsInfo(120, 120, 1024 * MIB, 1, 1, 1, 60),
    default_java=17,
)


@pytest.mark.parametrize(
    ("release", "preview", "fields"),
    [
        (None, False, {}),
        (11, False, {}),
        (17, True, {"version": 17}),
        (21, False, {"version": 21}),
        (22, False, {"version": 25, "release": 22}),
        (22, True, {"version": 25}),
        (26, False, {}),
    ],
)
def test_the_oldest_sufficient_jdk_compiles_for_the_projects_release(release, preview, fields):
    plan = plan_java(release, RUNTIMES, preview=preview)
    assert (plan.fields, plan.is_missing) == (fields, release == 26)


@pytest.mark.parametrize(
    ("build", "timeout_s", "configured", "limits"),
    [
        ({}, 2, (), {}),
        ({}, 20, (), {"cpu_s": 22, "wall_s": 44}),
        ({"memory_bytes": 64 * MIB}, 20, ("cpu_s", "memory_bytes"), {}),
        ({"stack_bytes": MIB}, 0, (), {"stack_bytes": MIB}),
        (
            {"memory_bytes": 4096 * MIB, "stack_bytes": 64 * MIB},
            0,
            (),
            {"memory_bytes": 960 * MIB, "stack_bytes": 64 * MIB},
        ),
    ],
)
def test_limits_follow_the_build_within_the_maximums(build, timeout_s, configured, limits):
    assert plan_limits(BuildSettings(**build), timeout_s, RUNTIMES, configured=configured) == limits


def test_only_tests_that_name_surefires_basedir_get_it(tmp_path):
    build = read_build_settings(made(tmp_path, **{"pom.xml": "<project/>"}) / "pom.xml")
    assert plan_jvm_options(build, ['System.getProperty("basedir")']) == {"properties": {"basedir": "."}}
    assert plan_jvm_options(build, ["File basedir;"]) == {}


JUNIT = "import org.junit.jupiter.api.*;"
BANK = {
    "src/main/java/Bank.java": "class Bank { }",
    "src/test/java/Contract.java": f"{JUNIT} abstract class Contract {{ @Test void inherited() {{ }} }}",
    "src/test/java/BankTest.java": f"""{JUNIT} class BankTest extends Contract {{ @Test void pays() {{ }}
        @Tag("slow") @Test void audits() {{ }} @Nested class Empty {{ @Test void owes() {{ }} }} }}""",
    "src/test/java/OldTest.java": "import org.junit.*; public class OldTest { @Test public void old() { } }",
}
ALL = {"BankTest.inherited", "BankTest.pays", "BankTest.audits", "BankTest$Empty.owes", "OldTest.old"}
UNUSUAL = {
    "src/test/java/Checks.java": f"{JUNIT} class Checks {{ @Test void named() {{ }} }}",
    "src/test/java/OuterTest.java": "class OuterTest { static class In { @Test void a() { } } }",
    "src/test/java/GroupTest.java": """import org.junit.*; @RunWith(Enclosed.class) public class GroupTest {
        public static class In { @Test public void a() { } } }""",
}


def surefire(configuration):
    plugin = f"<artifactId>maven-surefire-plugin</artifactId><configuration>{configuration}</configuration>"
    return {"pom.xml": f"<project><build><plugins><plugin>{plugin}</plugin></plugins></build></project>"}


def select_for_test(folder):
    project, names = read_project(folder), set()
    for module in project.modules:
        build = read_build_settings(folder / module.build_file) if module.build_file else BuildSettings()
        sources = read_module_files(project, module).tests
        names |= set(map(str, Schedule(sources, sources, build).selected))
    return names


def select_for_grade(folder):
    from cluster.teaching.assignments.folder import read_assignment
    from cluster.teaching.assignments.steps.build_options import read_builds
    from cluster.teaching.assignments.steps.excluded_tests import select_tests
    from cluster.teaching.scoring.points.rubric import build_items

    assignment = read_assignment(folder)
    assignment = select_tests(assignment, read_builds(assignment))
    keys = {item.key for item in build_items(assignment, None, is_solution=False) if item.unit}
    return keys, assignment.warnings


@pytest.mark.teaching
@pytest.mark.parametrize("row", LAYOUTS, ids=[row["name"] for row in LAYOUTS])
def test_test_and_grade_select_the_same_tests_in_each_layout(tmp_path, row):
    made(tmp_path, **row["files"], **{"1.in": "", "1.out": ""})
    selected = select_for_test(tmp_path)
    assert selected == select_for_grade(tmp_path)[0]
    assert bool(selected) == any(module["tests"] for module in row["modules"])


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("files", "selected"),
    [
        (surefire(""), ALL),
        (surefire("<excludedGroups>slow</excludedGroups>"), ALL - {"BankTest.audits"}),
        (surefire("<excludes><exclude>**/Bank*</exclude></excludes>"), {"OldTest.old"}),
        (surefire("<test>BankTest#pa*</test>"), {"BankTest.pays"}),
        ({"build.gradle": "test { useJUnitPlatform { includeTags 'slow' } }"}, {"BankTest.audits"}),
        ({"build.gradle": "test.useJUnitPlatform { excludeEngines 'junit-vintage' }"}, ALL - {"OldTest.old"}),
        ({"build.gradle": "/* test { exclude '**/Bank*' } */"}, ALL),
        ({"build.gradle": "", **UNUSUAL}, ALL | {"Checks.named", "OuterTest$In.a", "GroupTest$In.a"}),
    ],
)
def test_test_and_grade_apply_the_same_filters(tmp_path, files, selected):
    made(tmp_path, **BANK, **files)
    assert select_for_test(tmp_path) == select_for_grade(tmp_path)[0] == selected


@pytest.mark.teaching
def test_grade_doubts_each_test_that_maven_and_test_overlook(tmp_path):
    made(tmp_path, **BANK, **UNUSUAL, **surefire(""))
    selected, (counted, warnings) = select_for_test(tmp_path), select_for_grade(tmp_path)
    assert (selected, counted - selected) == (ALL | {"GroupTest$In.a"}, {"Checks.named", "OuterTest$In.a"})
    assert warnings[0].code == "skipped_tests"
    assert warnings[0].cause.endswith(": Checks.named, OuterTest$In.a")


@pytest.mark.parametrize(("release", "fields"), [(26, {"version": 27, "release": 26}), (27, {"version": 27})])
@pytest.mark.parametrize(
    ("name", "text"),
    [
        (
            "pom.xml",
            "<project><properties><maven.compiler.release>NN</maven.compiler.release></properties></project>",
        ),
        ("build.gradle", "java { sourceCompatibility = JavaVersion.VERSION_NN }"),
        ("build.gradle.kts", "java { toolchain { languageVersion = JavaLanguageVersion.of(NN) } }"),
    ],
)
def test_a_build_file_selects_one_of_the_newest_jdks(tmp_path, name, text, release, fields):
    (tmp_path / name).write_text(text.replace("NN", str(release)))
    (tmp_path / "src/main/java").mkdir(parents=True)
    (tmp_path / "src/main/java/A.java").write_text("class A {}")
    runtimes = msgspec.structs.replace(RUNTIMES, runtimes=(*JDKS, Runtime("java", "27.0.1.0.3", (), 1)))
    assert plan_java(read_project(tmp_path).layout.java_release, runtimes).fields == fields
