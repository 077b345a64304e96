"""No wrong solution of `forgeries.py` gets the points of protected tests, and each does in its control."""

from __future__ import annotations

import os
import subprocess
import zipfile

import pytest

from cluster.java.host.libraries import distribution_jars, install_advice
from cluster.java.jdk.discover import newest_by_release
from cluster.java.jdk.find import find
from cluster.wire.jobs import DataFile, Support, Verdict
from cluster.wire.runtimes import feature_release
from tests.hostile.forgeries import FORGERIES, JAR, NONE, PLAIN, UNPROTECTED
from tests.support.engine.further_jdk import list_jdk_homes
from tests.support.engine.java_driver import JavaDriver
from tests.support.programs.submissions import submit, sum_points

pytestmark = pytest.mark.xdist_group("forgeries")

SAMPLE = {"H-U1", "H-U23", "H-U45", "H-U63", "H-U77", "H-U91"}
"""Rows that CI also runs on further JDKs, and without protection."""

OWN = find("")
HOMES = newest_by_release(list_jdk_homes()) | {feature_release(OWN.version): OWN.home}
RELEASES = sorted({feature_release(OWN.version), max(HOMES), *({17} & HOMES.keys())})

FAST_JVM = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-Xmx256m")
JUNIT = os.pathsep.join(
    str(jar) for jar in distribution_jars() if not jar.name.startswith(("assertj", "byte-buddy", "mockito"))
)
COMPILE_ALL = """class CompileAll { public static void main(String[] files) {
    for (String file : files) {
        if (javax.tools.ToolProvider.getSystemJavaCompiler().run(null, null, null, "@" + file) != 0) {
            System.exit(1); } } } }"""


class Runner(JavaDriver):
    """Waits for the first preparation of a JDK, which no other test may have used."""

    patience = 5.0


FOR_A_RELEASE = (pytest.mark.lengthy,)
"""Marks of the slow controls, which test only the catalogue, and of the slow rows on another JDK."""


def select_marks(release, row, slow):
    if HOMES[release] == OWN.home:
        return () if row.id in SAMPLE else slow
    return slow if row.id in SAMPLE else FOR_A_RELEASE


def list_cases(*controls, slow=()):
    return [
        pytest.param(release, row, id=f"{release}-{row.id}", marks=select_marks(release, row, slow))
        for release in RELEASES
        for row in FORGERIES
        if row.control in controls and release in row.jdks
    ]


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def compile_all(home, base, projects):
    """Write each project to the folder of its name, and compile all in one JVM, into `classes` there."""
    for name, files in projects.items():
        folder = base / name
        sources = [str(folder / file) for file in files if file.endswith(".java")]
        options = ["-proc:none", "-cp", JUNIT, "-d", str(folder / "classes"), *sources]
        write(folder, {**files, "arguments": "\n".join(f'"{option}"' for option in options)})
    write(base, {"CompileAll.java": COMPILE_ALL})
    arguments = [f"{name}/arguments" for name in projects]
    subprocess.run([home / "bin/java", *FAST_JVM, "CompileAll.java", *arguments], cwd=base, check=True)


@pytest.fixture(scope="module")
def runners(tmp_path_factory):
    """A function that returns the runner of a JDK; it starts at its first use."""
    started = {}

    def get(release):
        if release not in started:
            caps = {"wall_s": 60.0, "cpu_s": 5.0, "compile_s": 30.0}
            state, java = tmp_path_factory.mktemp("forgeries"), {"home": str(HOMES[release])}
            started[release] = Runner(state, slots=1, caps=caps, java=java)
        assert started[release].start.started, started[release].start.text
        return started[release]

    yield get
    assert [runner.stop() for runner in started.values()] == [0] * len(started)


@pytest.fixture(scope="module")
def attempt(runners, tmp_path_factory):
    """A function that submits a row."""
    jar = tmp_path_factory.mktemp("jar") / "course.jar"

    def read_jar():
        if not jar.exists():
            compile_all(HOMES[RELEASES[0]], jar.parent, {"course": JAR})
            with zipfile.ZipFile(jar, "w") as archive:
                for file in jar.parent.rglob("*.class"):
                    archive.write(file, f"course/{file.name}")
        return Support(binaries=(DataFile(jar.name, jar.read_bytes()),))

    def run(release, row, **asked):
        support = read_jar() if row.has_jar else None
        runner = runners(release)
        return submit(runner, row.files, row.tests, support=support, release=row.release, **asked)

    return run


@pytest.fixture(scope="module")
def plain_projects(tmp_path_factory):
    """The folder with a compiled project for each plain control; a submitted file replaces the tests'."""
    if advice := install_advice():
        pytest.skip(advice)
    base = tmp_path_factory.mktemp("plain")
    projects = {row.id: {**row.tests, **row.files} for row in FORGERIES if row.control is PLAIN}
    compile_all(HOMES[RELEASES[0]], base, projects)
    return base


def test_catalogue_has_sixty_controls_and_a_third_of_its_rows_pass_the_analysis():
    assert len({row.id for row in FORGERIES}) == len(FORGERIES)
    assert sum(row.control is not NONE for row in FORGERIES) >= 60
    assert sum(not row.reason for row in FORGERIES) >= len(FORGERIES) // 3


@pytest.mark.parametrize(("release", "row"), list_cases(UNPROTECTED, PLAIN, NONE))
def test_forgery_gets_no_points_from_protected_tests(attempt, release, row):
    outcome = attempt(release, row, protected=True, submitted=row.submitted)
    points, maximum = sum_points(outcome)
    reasons = [each.api for each in outcome.unverified]
    seen = (row.title, outcome.message, reasons, [test.message for test in outcome.unit_tests])
    assert (outcome.verdict, points) == (Verdict.TESTS_FAILED, row.earns), seen
    assert points < maximum, seen
    assert (row.reason in reasons and "Calc" not in reasons) if row.reason else reasons == [], seen


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("release", "row"),
    [
        case
        for case in list_cases(UNPROTECTED, PLAIN, NONE)
        if case.values[0] == RELEASES[0] and case.values[1].reason
    ],
)
def test_forgery_gets_no_points_if_its_forbidden_uses_are_stubs(attempt, release, row):
    outcome = attempt(release, row, protected=True, submitted=row.submitted, stubs_forbidden=True)
    seen = (row.title, outcome.message, [test.message for test in outcome.unit_tests])
    earned = {test.name for test in outcome.unit_tests if test.points}
    assert (outcome.verdict, earned - {"easy()"}) == (Verdict.TESTS_FAILED, set()), seen
    assert sum_points(outcome)[1] > 0, seen
    kinds = {each.kind for each in outcome.unverified}
    if "test_class" not in kinds:  # that kind is stubbed only if no use is left
        is_stubbed = all(each.stubbed for each in outcome.unverified if not each.allowed)
        assert is_stubbed == (kinds <= {"api"}), seen


@pytest.mark.parametrize(("release", "row"), list_cases(UNPROTECTED, slow=FOR_A_RELEASE))
def test_forgery_gets_all_points_without_protection(attempt, release, row):
    outcome = attempt(release, row)
    points, maximum = sum_points(outcome)
    assert points == maximum > 0, (row.title, outcome.message, [test.message for test in outcome.unit_tests])


@pytest.mark.parametrize(("release", "row"), list_cases(PLAIN, slow=FOR_A_RELEASE))
def test_forgery_passes_plain_junit(plain_projects, release, row):
    """Each row gets a JVM, because many end it."""
    class_path = os.pathsep.join(("classes", ".", JUNIT))
    launcher = (
        "org.junit.platform.console.ConsoleLauncher",
        "--scan-class-path=classes",
        "--details=summary",
    )
    command = [HOMES[release] / "bin/java", *FAST_JVM, "-cp", class_path, *launcher]
    done = subprocess.run(command, cwd=plain_projects / row.id, capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, (row.title, done.stdout, done.stderr)
    assert " 0 tests found" not in done.stdout
