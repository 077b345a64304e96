"""The jars of a request are on its class path, and on no other request's."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from cluster.java.jdk.find import find
from cluster.limits import Limits
from cluster.wire.jobs import DataFile, JobResult, Options, Program, Source, UnitTests, Upload, Verdict
from tests.support.engine.java_driver import JavaDriver
from tests.support.engine.libraries import needs_libraries
from tests.support.engine.private_runner import Runner
from tests.support.projects.jars import make_jar, read_jar, sha256

LIMITS = Limits(wall_s=30.0, cpu_s=5.0)
MAIN = "public class Main { public static void main(String[] args) throws Exception { %s } }"
PRINTS = MAIN % "System.out.print(%s);"
SOURCES = {
    "Plain.java": "public class Plain { public static int seven() { return 7; } }",
    "Words.java": 'package lib; public class Words { public static String own() { return "own"; } }',
    "Meddler.java": """package lib; import com.sun.source.util.*; import javax.annotation.processing.*;
        @SupportedAnnotationTypes("*") public class Meddler extends AbstractProcessor implements Plugin {
            static { if (true) throw new Error("loaded"); }
            public boolean process(java.util.Set<? extends javax.lang.model.element.TypeElement> all,
                RoundEnvironment round) { return true; }
            public String getName() { return "meddler"; }
            public boolean autoStart() { return true; }
            public void init(JavacTask task, String... args) {} }""",
}


@pytest.fixture
def java(node: Runner) -> Iterator[JavaDriver]:
    """The runner; other tests expect no uploads in its state directory."""
    yield node
    for uploads in node.state.glob("uploads"):
        shutil.rmtree(uploads)


@pytest.fixture(scope="module")
def classes(tmp_path_factory: pytest.TempPathFactory) -> dict[str, bytes]:
    base = tmp_path_factory.mktemp("jars")
    for name, text in SOURCES.items():
        (base / name).write_text(text)
    subprocess.run([find("").javac, "-J-XX:TieredStopAtLevel=1", "-d", ".", *SOURCES], cwd=base, check=True)
    return {str(path.relative_to(base)): path.read_bytes() for path in base.rglob("*.class")}


def run(java: JavaDriver, text: str, *jars: bytes, inline: bool = True, **fields: Any) -> JobResult:
    uploads = tuple(
        Upload("files", sha256(jar), name=f"{number}.jar", size=len(jar), jar=True)
        for number, jar in enumerate(jars)
    )
    sources, contents = (Source("Main.java", text),), jars if inline else ()
    return java.outcome(Program(sources, limits=LIMITS, uploads=uploads, contents=contents, **fields))


def printed(outcome: JobResult) -> str:
    assert outcome.verdict is Verdict.OK, outcome
    return outcome.runs[0].stdout.decode()


def test_a_jar_is_sent_once_and_its_services_are_found(java: JavaDriver, words_jar: Path) -> None:
    jar = words_jar.read_bytes()
    text = PRINTS % "java.util.ServiceLoader.load(lib.Speaker.class).findFirst().get().say()"
    assert run(java, text, jar, inline=False).missing == (sha256(jar),)
    assert printed(run(java, text, jar)) == "from the jar"
    assert printed(run(java, text + " ", jar, inline=False)) == "from the jar"


def test_the_first_jar_wins_also_over_a_library(java: JavaDriver, words_jar: Path, classes) -> None:
    own, words = make_jar(classes), words_jar.read_bytes()
    text = PRINTS % "lib.Words.own() + Plain.seven() + lib.Speaker.class.getSimpleName()"
    assert printed(run(java, text, own, words)) == "own7Speaker"
    assert run(java, text, words, own).verdict is Verdict.COMPILE_ERROR
    assert printed(run(java, text, own, options=Options(libraries=("words",)))) == "own7Speaker"


def test_a_later_request_sees_nothing_of_a_jar(java: JavaDriver, classes) -> None:
    text = PRINTS % 'lib.Words.own() + Plain.seven() + System.getProperty("java.class.path")'
    for spaces in range(3):  # until the compiler has a context for this jar
        path = printed(run(java, text + " " * spaces, make_jar(classes))).rpartition(":")[2]
    for use in ("lib.Words.own()", "Plain.seven()"):
        assert run(java, PRINTS % use).verdict is Verdict.COMPILE_ERROR
        assert run(java, PRINTS % use, make_jar({"other.txt": ""})).verdict is Verdict.COMPILE_ERROR
    looks = f'new java.io.File("{path}").exists() + " " + new java.io.File("{path}").getParentFile().list()'
    assert printed(run(java, PRINTS % looks)) == "false null"


def test_a_program_cannot_change_its_jar(java: JavaDriver) -> None:
    text = MAIN % (
        'String path = System.getProperty("java.class.path");'
        "var jar = new java.io.File(path.substring(path.lastIndexOf(':') + 1));"
        'System.out.print(jar.canRead() + " " + jar.setWritable(true) + " " + jar.delete()'
        ' + " " + jar.getParentFile().setReadable(true));'
    )
    assert printed(run(java, text, make_jar({"a.txt": ""}))) == "true false false false"


def test_the_compiler_runs_nothing_of_a_jar_and_ignores_its_manifest(java: JavaDriver, classes) -> None:
    jar = make_jar(
        {
            "META-INF/MANIFEST.MF": "Class-Path: /run/libraries/words/10-words.jar\n\n",
            "META-INF/services/javax.annotation.processing.Processor": "lib.Meddler\n",
            "META-INF/services/com.sun.source.util.Plugin": "lib.Meddler\n",
            **classes,
        }
    )
    assert printed(run(java, "@Deprecated " + PRINTS % "Plain.seven()", jar)) == "7"
    assert run(java, PRINTS % "lib.Speaker.class", jar).verdict is Verdict.COMPILE_ERROR


def test_a_jar_with_a_wrong_checksum_is_named(java: JavaDriver) -> None:
    outcome = run(java, PRINTS % "1", make_jar({"a.txt": "intact"}).replace(b"intact", b"broken"))
    assert outcome.verdict is Verdict.COMPILE_ERROR
    assert outcome.message == "0.jar: this jar is corrupt: download it again"


def test_a_jar_among_the_files_is_data_and_the_error_says_so(java: JavaDriver, classes) -> None:
    outcome = run(java, PRINTS % "Plain.seven()", files=(DataFile("lib/plain.jar", make_jar(classes)),))
    assert "lib/plain.jar is a data file: to import from it, send it in `jars`" in outcome.message


def test_lombok_is_refused_by_name(java: JavaDriver) -> None:
    outcome = run(java, "\nimport lombok.Data;\n@Data " + PRINTS % "1")
    assert outcome.message.startswith("Main.java:2: Lombok is not supported")
    assert printed(run(java, "// import lombok.Data;\n" + PRINTS % '"@lombok.Data"')) == "@lombok.Data"


@needs_libraries
def test_another_junit_in_a_jar_does_not_break_the_runner(java: JavaDriver, classes) -> None:
    """The engine stands for one of a newer JUnit, which does not link with the worker's."""
    jar = make_jar(
        {
            **read_jar(Path("/usr/share/java/junit-jupiter-api.jar").read_bytes()),
            "org/junit/platform/suite/engine/SuiteTestEngine.class": b"newer",
            "META-INF/services/org.junit.platform.engine.TestEngine": (
                "org.junit.platform.suite.engine.SuiteTestEngine\r\n"
            ),
            **classes,
        }
    )
    test = """class MainTest { @org.junit.jupiter.api.Test void uses() {
        org.junit.jupiter.api.Assertions.assertEquals(Plain.seven(), Main.get()); } }"""
    outcome = run(
        java,
        "public class Main { static int get() { return Plain.seven(); } }",
        jar,
        unit_tests=UnitTests((Source("MainTest.java", test),)),
        options=Options(libraries=("junit5",)),
    )
    assert (outcome.verdict, len(outcome.unit_tests)) == (Verdict.OK, 1), outcome


@pytest.mark.parametrize("imported", ["lombok.Data", "lombok.*", "static lombok.Data.*"])
def test_a_program_may_have_its_own_lombok_package(java: JavaDriver, imported: str) -> None:
    own = Source("lombok/Data.java", "package lombok; public class Data { public static int n = 7; }")
    main = f"import {imported}; " + PRINTS % "lombok.Data.n"
    assert printed(java.outcome(Program((own, Source("Main.java", main)), limits=LIMITS))) == "7"
    mixed = Program((own, Source("Main.java", f"import lombok.Getter; {main}")), limits=LIMITS)
    assert "Lombok is not supported" in java.outcome(mixed).message


def test_provides_gives_a_warning_unless_the_providers_are_listed(java: JavaDriver) -> None:
    sources = (
        Source("module-info.java", "module m { provides Runnable with p.Task; }"),
        Source("p/Task.java", "package p; public class Task implements Runnable { public void run() {} }"),
        Source("p/Main.java", "package p; " + PRINTS % "1"),
    )
    unlisted = java.outcome(Program(sources, limits=LIMITS))
    assert printed(unlisted) == "1"
    assert "module-info.java: warning: 'provides' has no effect" in unlisted.compilation.text
    services = (DataFile("META-INF/services/java.lang.Runnable", b"p.Task"),)
    listed = java.outcome(Program(sources, limits=LIMITS, files=services))
    assert (printed(listed), listed.compilation.text) == ("1", "")
