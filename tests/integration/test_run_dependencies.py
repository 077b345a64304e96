"""`javacluster run` with jars, Maven coordinates and build files, on a real cluster."""

import json
import random
import re

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.limits import MIB
from tests.support.projects.jars import make_jar
from tests.support.projects.maven import offline_maven


@pytest.fixture
def run(shared, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    gateway = f"http://127.0.0.1:{shared.http_port}"

    def run(code, *arguments):
        source = f"public class Main {{ public static void main(String[] a) throws Exception {{ {code} }} }}"
        (tmp_path / "Main.java").write_text(f"import java.util.*; {source}")
        return CliRunner().invoke(main, ["run", "--gateway", gateway, *arguments], input="")

    return run


def test_jars_go_on_the_class_path_in_order_and_the_program_may_open_them(run, tmp_path):
    for name in ("one", "two"):
        (tmp_path / f"{name}.jar").write_bytes(make_jar({"which.txt": name}))
    read = 'System.out.print(new String(Main.class.getResourceAsStream("/which.txt").readAllBytes()));'
    result = run(read, "--json", "Main.java", "two.jar")
    assert json.loads(result.stdout)["runs"][0]["stdout"] == "two", result.output
    assert run(read, ".").stdout == "one"
    assert run(read, "--jar", "two.jar", ".").stdout == "two"
    assert run('System.out.print(new java.util.zip.ZipFile("one.jar").size());', ".").stdout == "1"
    assert run(f'String usage = "-cp one.jar"; {read}', ".").stdout == "one"


def test_a_coordinate_and_a_build_file_bring_a_library(run, tmp_path, tmp_path_factory, monkeypatch):
    for name, value in offline_maven(tmp_path_factory.mktemp("maven")).items():
        monkeypatch.setenv(name, value)
    code = 'System.out.print(org.apache.commons.io.FilenameUtils.getExtension("a.txt"));'
    result = run(code, "--dependency", "commons-io:commons-io:debian", "Main.java")
    progress, announcement = result.stderr.splitlines()
    assert (result.stdout, progress) == ("txt", "resolving dependencies with Maven")
    assert announcement.startswith("sending ")

    (tmp_path / "pom.xml").write_text(
        "<project><dependencies><dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId>"
        "<version>debian</version></dependency></dependencies></project>"
    )
    result = run(code, "pom.xml", "Main.java")
    assert (result.stdout, result.stderr) == ("txt", f"{announcement}\n")
    assert "hint: To use the dependencies of pom.xml" in run(code, ".").stderr
    (tmp_path / "src/main/resources").mkdir(parents=True)
    (tmp_path / "src/main/resources/a.txt").write_text("found")
    read = 'System.out.write(Main.class.getResourceAsStream("/a.txt").readAllBytes()); System.out.flush();'
    assert run(read, "pom.xml", "Main.java", "src/main").stdout == "found"


def test_a_named_jar_is_a_data_file_whatever_the_code_calls_it(run, tmp_path):
    (tmp_path / "x.jar").write_bytes(make_jar({"which.txt": "x"}))
    result = run(
        "System.out.print(new java.util.zip.ZipFile(a[0]).size());", "Main.java", "x.jar", "--", "x.jar"
    )
    assert (result.stdout, result.stderr) == ("1", "")


def test_jars_that_exceed_the_working_directory_are_still_on_the_class_path(run, tmp_path):
    (tmp_path / "x.jar").write_bytes(
        make_jar({"which.txt": "x", "large": random.Random(0).randbytes(15 * MIB)})
    )
    for name in ("y", "z"):
        (tmp_path / f"{name}.jar").write_bytes(make_jar({name: random.Random(name).randbytes(15 * MIB)}))
    result = run('System.out.print(Main.class.getResource("/which.txt") != null);', ".")
    assert (result.stdout, result.stderr) == ("true", "")


@pytest.mark.parametrize(
    ("name", "content", "arguments", "reason"),
    [
        ("x.jar", b"version https://git-lfs.github.com/spec/v1\n", ["."], "Git LFS pointer"),
        ("x.jar", make_jar({"a.txt": "a" * 99}).replace(b"a.txt", b"b.txt", 1), ["."], "corrupt"),
        ("pom.xml", b"<project", ["Main.java", "pom.xml"], "pom.xml"),
        ("List.java", b"public class List {}", ["Main.java"], "List"),
        ("List.java", b"public class List { broken", ["Main.java"], "List.java"),
        ("List.java", b"\xca\xfe\xba\xbe\0\0\0=", ["Main.java"], "List.java"),
    ],
    ids=["pointer", "corrupt jar", "build file", "unrelated source", "broken source", "binary source"],
)
def test_an_addition_that_breaks_the_program_is_left_out_with_a_warning(
    run, tmp_path, name, content, arguments, reason
):
    (tmp_path / name).write_bytes(content)
    result = run("List<String> all = List.of(a); System.out.print(all);", *arguments)
    assert (result.exit_code, result.stdout) == (0, "[]")
    assert re.sub("^sending List.java .*\n", "", result.stderr).startswith(
        "warning: ran without further sources"
    )
    assert reason in result.stderr


def test_a_source_beside_the_program_shadows_a_wildcard_import(run, tmp_path):
    (tmp_path / "Stack.java").write_text('class Stack { public String toString() { return "own"; } }')
    result = run("System.out.print(new Stack());", "Main.java")
    assert (result.stdout, result.stderr) == ("own", "sending Stack.java (58 B)\n")


@pytest.mark.parametrize("members", ["T pop() { return null }", ""], ids=["syntax error", "missing method"])
def test_tests_of_a_broken_class_do_not_pass_with_its_namesake_in_the_jdk(run, tmp_path, members):
    (tmp_path / "Stack.java").write_text(f"class Stack<T> {{ void push(T item) {{}} {members} }}")
    (tmp_path / "StackTest.java").write_text(
        "import java.util.*; import org.junit.jupiter.api.*; class StackTest { @Test void pops() {"
        " Stack<Integer> stack = new Stack<>(); stack.push(1); stack.pop(); } }"
    )
    result = run("", "StackTest.java")
    assert result.exit_code == 1
    assert "compile_error: StackTest.pops()" in result.stderr


def test_the_first_error_is_shown_if_the_named_files_do_not_compile_alone(run, tmp_path):
    (tmp_path / "Dog.java").write_text("class Dog { int x = 1 }")
    result = run("new Dog();", "Main.java")
    assert (result.exit_code, result.stderr.partition(": error")[0]) == (
        1,
        "sending Dog.java (23 B)\nDog.java:1",
    )
    (tmp_path / "x.jar").write_text("version https://git-lfs")
    result = run("new lib.Words();", "Main.java", "x.jar")
    assert (result.exit_code, "Git LFS pointer" in result.stderr) == (65, True)


def test_a_jar_on_the_class_path_is_not_blamed_for_a_compile_error(run, tmp_path):
    (tmp_path / "x.jar").write_bytes(make_jar({"which.txt": "x"}))
    result = run("new Missing();", "Main.java", "x.jar")
    assert "cannot find symbol" in result.stderr
    assert "data file" not in result.stderr


def test_a_jar_beside_the_source_that_has_a_missing_class_gets_its_command(run, tmp_path):
    for name in ("Course", "Other"):
        (tmp_path / f"{name}.jar").write_bytes(make_jar({f"{name}.class": ""}))
    assert run("Course.start();", "Main.java", "--", "1").stderr.endswith("Main.java --jar Course.jar -- 1\n")
