"""JUnit and the harness's readers find what `tests/support/programs/java_cases.py` says."""

import subprocess
from importlib.resources import files

from cluster.java.jdk.find import find
from tests.support.programs.java_cases import CASES
from tests.support.programs.submissions import list_verdicts, submit

PROBE = """package javacluster.internal;
import com.sun.source.util.JavacTask;
import java.nio.file.*;
import java.util.*;
class Probe {
    public static void main(String[] paths) throws Exception {
        for (String path : paths) {
            String text = Files.readString(Path.of(path));
            JavacTask task = (JavacTask) javax.tools.ToolProvider.getSystemJavaCompiler()
                    .getTask(null, null, null, null, null, List.of(new Source("", text)));
            DeclaredTests declared = new DeclaredTests();
            task.parse().forEach(declared::add);
            StringJoiner tests = new StringJoiner(" ");
            declared.list().forEach(test -> tests.add(test.testClass() + "." + test.method()));
            String types = String.join(" ", FileName.classes(text));
            System.out.println(FileName.of(text) + ";" + types + ";" + tests);
        }
    }
}"""


def test_junit_runs_exactly_the_tests_of_the_cases(java):
    outcome = submit(java, {"Empty.java": "class Empty {}"}, {case.file: case.text for case in CASES})
    assert list_verdicts(outcome) == {test: "passed" for case in CASES for test in case.tests.split()}


def test_the_harness_reads_file_names_types_and_tests(tmp_path):
    harness, jdk = files("cluster.java") / "harness" / "compiler", find("")
    sources = [f"{harness}/{name}.java" for name in ("Code", "FileName", "Source", "DeclaredTests")]
    (tmp_path / "Probe.java").write_text(PROBE)
    for case in CASES:  # the node removes a byte order mark
        (tmp_path / f"{case.file}.txt").write_bytes(case.text.removeprefix("\ufeff").encode())
    subprocess.run(
        [jdk.javac, "-J-XX:TieredStopAtLevel=1", "-d", ".", "Probe.java", *sources], cwd=tmp_path, check=True
    )
    command = [
        jdk.home / "bin/java",
        "-cp",
        ".",
        "javacluster.internal.Probe",
        *(f"{case.file}.txt" for case in CASES),
    ]
    lines = subprocess.check_output(command, cwd=tmp_path, text=True).splitlines()
    for case, line in zip(CASES, lines, strict=True):
        file, types, tests = line.split(";")
        assert (file, types) == (case.file, case.types), case.name
        assert tests == case.tests or not case.is_direct, case.name
