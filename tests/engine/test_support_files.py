"""Files beside a program count where it uses them, and nothing of them is run outside its sandbox."""

from __future__ import annotations

import io
import subprocess
import zipfile
from pathlib import Path

import pytest

from cluster.java.host.libraries import install_advice
from cluster.java.jdk.find import find
from cluster.limits import Limits
from cluster.wire.jobs import (
    DataFile,
    Input,
    JobResult,
    Options,
    Program,
    Source,
    Support,
    UnitTests,
    Verdict,
)
from tests.support.engine.java_driver import JavaDriver

LIMITS = Limits(wall_s=30.0, cpu_s=5.0)
MAIN = "public class Main { public static void main(String[] args) throws Exception { %s } }"
PRINTS = MAIN % "System.out.print(%s);"
PROCESSOR = """package lib; import java.util.*; import javax.annotation.processing.*;
@SupportedAnnotationTypes("*") public class Meddler extends AbstractProcessor {
    static { if (true) throw new Error("loaded"); }
    public boolean process(Set<? extends javax.lang.model.element.TypeElement> all, RoundEnvironment round) {
        throw new Error("called"); } }"""


def run(java: JavaDriver, text: str, support: Support, **options: object) -> JobResult:
    asked = Options(**options)  # type: ignore[arg-type]
    program = Program((Source("Main.java", text),), limits=LIMITS, options=asked, support=support)
    return java.outcome(program)


def printed(outcome: JobResult) -> bytes:
    assert outcome.verdict is Verdict.OK, outcome
    return outcome.runs[0].stdout


def test_sources_are_compiled_where_the_program_mentions_their_classes(java: JavaDriver) -> None:
    beside = {
        "Helper.java": "public class Helper { static int twice(int n) { return n * Two.VALUE; } }",
        "numbers.java": "class Two { static final int VALUE = 2; public static void main(String[] a) { } }",
        "Main.java": "public class Main { this repeats the program's }",
        "Unused.java": "public class Unused { int a = ; }",
    }
    support = Support(tuple(Source(*each) for each in beside.items()))
    assert printed(run(java, PRINTS % "Helper.twice(21)", support)) == b"42"
    broken = run(java, PRINTS % "new Unused().a", support)
    assert broken.verdict is Verdict.COMPILE_ERROR
    assert broken.message == "Unused.java:1: illegal start of expression"
    assert run(java, PRINTS % "Helper.twice(21)", Support()).verdict is Verdict.COMPILE_ERROR


def test_a_class_file_counts_by_the_name_inside_it(java: JavaDriver, words_jar: Path) -> None:
    with zipfile.ZipFile(words_jar) as jar:
        classes = (
            DataFile("any.class", jar.read("lib/Words.class")),
            DataFile("lib/Speaker.class", jar.read("lib/Speaker.class")),
        )
    text = PRINTS % 'new lib.Words().getClass() + " " + new java.io.File("any.class").exists()'
    assert printed(run(java, text, Support(binaries=classes))) == b"class lib.Words true"


@pytest.mark.parametrize("libraries", [(), ("junit4",)])
def test_a_jar_is_on_the_class_path(java: JavaDriver, words_jar: Path, libraries: tuple[str, ...]) -> None:
    if libraries and install_advice(libraries[0]):
        pytest.skip("not installed")
    support = Support(binaries=(DataFile("words.jar", words_jar.read_bytes()),))
    text = MAIN % (
        "for (var each : java.util.ServiceLoader.load(lib.Speaker.class)) System.out.print(each.say());"
        'System.out.write(Main.class.getResourceAsStream("/lib/words.txt").readAllBytes());'
        + ("org.junit.Assert.assertTrue(true);" if libraries else "")
        + "System.out.flush();"
    )
    assert printed(run(java, text, support, libraries=libraries)).endswith(b"from the jar")


def test_a_class_in_a_jar_can_be_started(java: JavaDriver, tmp_path: Path) -> None:
    (tmp_path / "Runner.java").write_text(
        "package lib; public class Runner { public static void main(String[] names) throws Exception {"
        " System.out.print(Class.forName(names[0]).getDeclaredConstructor().newInstance()); } }"
    )
    subprocess.run([find("").javac, "-J-XX:TieredStopAtLevel=1", "Runner.java"], cwd=tmp_path, check=True)
    made = io.BytesIO()
    with zipfile.ZipFile(made, "w", zipfile.ZIP_DEFLATED) as jar:
        jar.write(tmp_path / "Runner.class", "lib/Runner.class")
    program = Program(
        (Source("Mine.java", 'public class Mine { public String toString() { return "mine"; } }'),),
        "lib.Runner",
        (Input(("Mine",)),),
        LIMITS,
        support=Support(binaries=(DataFile("runner.jar", made.getvalue()),)),
    )
    assert printed(java.outcome(program)) == b"mine"


def test_of_two_jars_with_one_class_the_first_counts(java: JavaDriver, tmp_path: Path) -> None:
    """The compiler remembers classes of jars, and JVM and compiler must mean the same one."""
    jars = []
    for name in ("first", "second"):
        (tmp_path / "Q.java").write_text(f"package p; public class Q {{ public static int {name}; }}")
        subprocess.run([find("").javac, "-J-XX:TieredStopAtLevel=1", "Q.java"], cwd=tmp_path, check=True)
        made = io.BytesIO()
        with zipfile.ZipFile(made, "w") as jar:
            jar.write(tmp_path / "Q.class", "p/Q.class")
        jars.append(DataFile(f"{name}.jar", made.getvalue()))
    for number in range(3):
        assert printed(run(java, PRINTS % f"p.Q.first + {number}", Support(binaries=tuple(jars)))) == (
            b"%d" % number
        )
    jars.reverse()
    outcome = run(java, PRINTS % "p.Q.first", Support(binaries=tuple(jars)))
    assert outcome.verdict is Verdict.COMPILE_ERROR
    assert printed(run(java, PRINTS % "p.Q.second", Support(binaries=tuple(jars)))) == b"0"


@pytest.mark.parametrize(
    ("data", "why"),
    [
        (b"PK", "x.jar: this is no jar, or a damaged one"),
        (b"PK\5\6" + b"\xff" * 18, "x.jar: a jar has at most 65534 files"),
        (b"PK\5\6" + b"\x01" * 18, "x.jar: this jar is damaged"),
    ],
)
def test_a_damaged_jar_is_told(java: JavaDriver, data: bytes, why: str) -> None:
    outcome = run(java, PRINTS % "1", Support(binaries=(DataFile("x.jar", data),)))
    assert (outcome.verdict, outcome.message) == (Verdict.COMPILE_ERROR, why)


def test_a_damaged_class_is_told_with_its_jar(java: JavaDriver) -> None:
    made = io.BytesIO()
    with zipfile.ZipFile(made, "w") as jar:
        jar.writestr("lib/A.class", b"no class")
    outcome = run(java, PRINTS % "new lib.A()", Support(binaries=(DataFile("x.jar", made.getvalue()),)))
    assert outcome.compilation is not None
    assert "x.jar(lib/A.class)" in outcome.compilation.text


def test_a_class_file_of_a_newer_jdk_is_told(java: JavaDriver) -> None:
    data = b"\xca\xfe\xba\xbe\0\0\x03\xe8"
    outcome = run(java, PRINTS % "1", Support(binaries=(DataFile("x.class", data),)))
    assert outcome.message.startswith("x.class: compiled for Java 956, and this is Java ")


def test_the_compiler_runs_nothing_of_a_jar(java: JavaDriver, tmp_path: Path) -> None:
    (tmp_path / "Meddler.java").write_text(PROCESSOR)
    argv = [find("").javac, "-proc:none", "-J-XX:TieredStopAtLevel=1", "-d", ".", "Meddler.java"]
    subprocess.run(argv, cwd=tmp_path, check=True)
    made = io.BytesIO()
    with zipfile.ZipFile(made, "w") as jar:
        jar.write(tmp_path / "lib/Meddler.class", "lib/Meddler.class")
        for service in ("javax.annotation.processing.Processor", "com.sun.source.util.Plugin"):
            jar.writestr(f"META-INF/services/{service}", "lib.Meddler\n")
    support = Support(binaries=(DataFile("x.jar", made.getvalue()),))
    assert printed(run(java, PRINTS % "lib.Meddler.class.getName()", support)) == b"lib.Meddler"


def test_unit_tests_use_support_files(java: JavaDriver, words_jar: Path) -> None:
    if install_advice("junit5"):
        pytest.skip("not installed")
    tests = """import org.junit.jupiter.api.*; class MainTest { @Test void speaks() {
        Assertions.assertEquals(Expected.TEXT, Main.say()); } }"""
    program = Program(
        (Source("Main.java", "class Main { static String say() { return new lib.Words().say(); } }"),),
        limits=LIMITS,
        options=Options(libraries=("junit5",)),
        unit_tests=UnitTests((Source("MainTest.java", tests),)),
        support=Support(
            (Source("Expected.java", "class Expected { static String TEXT = new lib.Words().say(); }"),),
            (DataFile("words.jar", words_jar.read_bytes()),),
        ),
    )
    outcome = java.outcome(program)
    assert (outcome.verdict, len(outcome.unit_tests)) == (Verdict.OK, 1), outcome
