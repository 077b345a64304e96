"""A worker with the newest JDK: `IO.readln`, compact source files, and a JUnit engine that is broken."""

import zipfile

import pytest
from msgspec.structs import replace

from cluster.java.host.libraries import distribution_jars
from cluster.java.jdk.discover import newest_by_release
from cluster.limits import Limits
from cluster.wire.jobs import Input, Options, Program, Sharing, Source, Verdict
from tests.support.engine.further_jdk import list_jdk_homes
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.libraries import needs_libraries
from tests.support.programs.submissions import JUNIT5, list_verdicts, submit
from tests.support.tracing.traced_runs import create_traced, read_trace, wrap

HOMES = newest_by_release(list_jdk_homes())
pytestmark = [
    pytest.mark.xdist_group("current_java"),
    pytest.mark.skipif(max(HOMES, default=0) < 25, reason="needs JDK 25"),
    needs_libraries,
]
LIMITS = Limits(wall_s=60, cpu_s=5, compile_s=30)
BROKEN = ("broken-vintage", "junit4", "junit5")


class Runner(JavaDriver):
    """Waits for the first preparation of a JDK, which no other test may have used."""

    patience = 5.0


@pytest.fixture(scope="module")
def worker(tmp_path_factory):
    """Its library `broken-vintage` lacks a class that the discovery needs, as with JUnit 6."""
    engine = next(jar for jar in distribution_jars() if "vintage" in jar.name)
    broken = tmp_path_factory.mktemp("jars") / "broken.jar"
    with zipfile.ZipFile(engine) as whole, zipfile.ZipFile(broken, "w") as copy:
        for name in whole.namelist():
            if not name.endswith("/VintageDiscoverer.class"):
                copy.writestr(whole.getinfo(name), whole.read(name))
    java = {"home": str(HOMES[max(HOMES)]), "libraries": {"broken-vintage": [str(broken)]}}
    caps = {"wall_s": 60.0, "cpu_s": 5.0, "compile_s": 30.0}
    driver = Runner(tmp_path_factory.mktemp("current"), slots=1, caps=caps, java=java)
    assert driver.start.started, driver.start.text
    yield driver
    assert driver.stop() == 0


def test_tests_with_readln_share_a_jvm_and_each_reads_its_own_input(worker):
    source = Source("", 'void main() { IO.println(IO.readln("?")); }')
    inputs = tuple(Input(stdin=f"é{number}\nunread\n".encode()) for number in range(4))
    runs = worker.outcome(Program((source,), inputs=inputs, limits=LIMITS, sharing=Sharing.ON)).runs
    assert [run.stdout.decode() for run in runs] == [f"?é{number}\n" for number in range(4)]
    assert all(run.shared_jvm for run in runs)


@pytest.mark.parametrize("protected", [False, True])
def test_readln_follows_set_in_and_keeps_the_lines_of_a_stream_that_tests_share(worker, protected):
    suite = f"""{JUNIT5} @TestMethodOrder(MethodOrderer.MethodName.class) class AskTest {{
        void give(String text) {{ System.setIn(new java.io.ByteArrayInputStream(text.getBytes())); }}
        @Test void a() {{ give("1\\nunread\\n"); assertEquals("1", Ask.line()); }}
        @Test void b() {{ give("é\\n3\\n"); assertEquals("é", Ask.line()); }}
        @Test void c() {{ assertEquals("3", Ask.line()); assertNull(Ask.line()); }} }}"""
    files = {"Ask.java": "class Ask { static String line() { return IO.readln(); } }"}
    outcome = submit(worker, files, {"AskTest.java": suite}, protected=protected)
    assert list_verdicts(outcome) == {"AskTest.a": "passed", "AskTest.b": "passed", "AskTest.c": "passed"}


def test_a_test_that_names_a_compact_file_gets_the_advice_to_declare_the_class(worker):
    suite = f"{JUNIT5} class SumTest {{ @Test void one() {{ assertEquals(1, Sum.of(1)); }} }}"
    files = {"Sum.java": "static int of(int a) { return a; }\nvoid main() {}"}
    (hint,) = submit(worker, files, {"SumTest.java": suite}).compilation.hints
    assert (hint.code, hint.file) == ("compact_class", "Sum.java")
    assert "public class Sum {" in hint.message


def test_lambda_with_record_patterns_has_no_step_in_a_skipped_branch(worker):
    value = """switch (args.length) {
        case 1 -> 1 + switch ((Object) args) { // skipped
            case Box(int n) -> n; // skipped
            default -> 0; }; // skipped
        default -> 7; }"""
    body = f"""java.util.function.Supplier<Integer> boxed = () -> {value};
        Runnable printing = () -> System.out.print(boxed.get() + {value});
        printing.run();"""
    source = wrap(body, "record Box(int n) { }")
    outcome = worker.outcome(create_traced(source, limits=LIMITS))
    assert outcome.runs[0].stdout == b"14"
    shown = [source.splitlines()[step.line - 1] for step in read_trace(outcome).steps]
    assert any("-> 7" in line for line in shown)
    assert [line for line in shown if "skipped" in line] == []


def test_bare_statements_run_or_get_their_hint(worker):
    source = Source("", "var n = 2;\nint twice(int x) { return 2 * x; }\nIO.println(twice(n));")
    program = Program((source,), limits=LIMITS)
    assert [hint.code for hint in worker.outcome(program).compilation.hints] == ["bare_statements"]
    assert worker.outcome(replace(program, options=Options(statements=True))).runs[0].stdout == b"4\n"


OLD = {"KilnTest.java": "public class KilnTest { @org.junit.Test public void heats() { new Kiln(); } }"}
KILN = {"Kiln.java": "public class Kiln {}"}


@pytest.mark.parametrize("protected", [False, True])
def test_a_broken_engine_gives_an_internal_error_and_no_results(worker, protected):
    outcome = submit(worker, KILN, OLD, BROKEN, protected=protected)
    assert outcome.verdict is Verdict.INTERNAL_ERROR
    assert outcome.host_fault == "damaged"
    assert outcome.unit_tests == ()
    assert "java.libraries.junit-vintage" in outcome.message


IMITATION = """public class Kiln { public Kiln() { throw new org.junit.platform.commons.JUnitException(
    "TestEngine with ID 'junit-vintage' failed to discover tests", new NoClassDefFoundError()); } }"""


@pytest.mark.parametrize(
    "files",
    [
        {"Kiln.java": IMITATION},
        {**KILN, "junit-platform.properties": "junit.platform.discovery.listener.default=none"},
        {**KILN, "META-INF/services/org.junit.platform.engine.TestEngine": "Missing"},
    ],
    ids=["exception", "settings", "service"],
)
def test_a_submission_that_breaks_junit_in_its_own_jvm_fails_its_tests(worker, files):
    outcome = submit(worker, {**files, **OLD}, {})
    assert outcome.verdict is Verdict.TESTS_FAILED
    assert "passed" not in list_verdicts(outcome).values()
