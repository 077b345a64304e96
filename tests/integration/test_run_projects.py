"""`javacluster run` with the sources of a project, on a real cluster."""

import re

import pytest
from click.testing import CliRunner

from cluster.cli import main
from tests.support.folders import made
from tests.support.projects.jars import make_jar

MAIN = """package app; public class Main {
    static String read(String name) throws Exception {
        return new String(Main.class.getResourceAsStream(name).readAllBytes()); }
    public static void main(String[] a) throws Exception { System.out.print(read("/greeting.txt")); } }"""
TEST = """package app; import org.junit.jupiter.api.*; class MainTest { @Test void greets() throws Exception {
    Assertions.assertEquals(Main.read("/expected.txt"), Main.read("/greeting.txt")); } }"""
PROJECT = {
    "pom.xml": "<project/>",
    "src/main/java/app/Main.java": MAIN,
    "src/main/resources/greeting.txt": "hello",
    "src/test/java/app/MainTest.java": TEST,
    "src/test/resources/expected.txt": "bye",
}


@pytest.fixture
def run(shared, tmp_path, monkeypatch):
    monkeypatch.chdir(made(tmp_path, **PROJECT))
    gateway = f"http://127.0.0.1:{shared.http_port}"
    return lambda *arguments: CliRunner().invoke(main, ["run", "--gateway", gateway, *arguments], input="")


@pytest.mark.parametrize("path", [".", "src/main", "src/main/java/app/Main.java"])
def test_resources_are_on_the_class_path(run, path):
    result = run(path)
    assert (result.exit_code, result.stdout) == (0, "hello"), result.stderr


@pytest.mark.parametrize("path", ["src/test/java/app/MainTest.java", "src/test"])
def test_a_test_finds_the_main_sources_and_all_resources(run, path):
    result = run(path)
    assert (result.exit_code, "expected: <bye> but was: <hello>" in result.stderr) == (1, True), result.stderr


def test_build_output_does_not_count_towards_the_file_limit(run, tmp_path):
    made(tmp_path, **{f"target/site/{number}/Main.java": MAIN for number in range(101)})
    assert run(".").stdout == "hello"


def test_a_malformed_project_file_is_only_a_warning(run, tmp_path):
    made(tmp_path, **{"pom.xml": "<project", "greeting.txt": "top"})
    result = run("src/main/java/app/Main.java", "greeting.txt")
    assert (result.stdout, "pom.xml: not valid XML" in result.stderr) == ("top", True)


def test_a_corrupt_library_of_the_project_is_left_out_with_a_warning(run, tmp_path):
    made(tmp_path, **{"lib/broken.jar": "text"})
    (tmp_path / "own.jar").write_bytes(make_jar({"greeting.txt": "jar"}))
    result = run("src/main/java/app/Main.java", "own.jar")
    assert result.stdout == "jar"
    assert re.match("(sending .*\n)+warning: ran without the project's ", result.stderr)


def test_a_source_in_windows_1252_runs_with_one_warning(run, tmp_path):
    source = MAIN.replace('read("/greeting.txt")', '"grün €"')
    (tmp_path / "src/main/java/app/Main.java").write_bytes(source.encode("cp1252"))
    result = run("src/main")
    assert (result.stdout, result.stderr.count("was read as Windows-1252")) == ("grün €", 1)


def write_main(folder, body):
    header = "package app; import java.nio.file.*; import java.util.*; public class Main {"
    source = f"{header} public static void main(String[] a) throws Exception {{ {body} }} }}"
    made(folder, **{"src/main/java/app/Main.java": source})


def test_a_named_data_file_wins_over_a_resource_beside_a_named_build_file(run, tmp_path):
    write_main(
        made(tmp_path, **{"greeting.txt": "named"}),
        'System.out.print(Files.readString(Path.of("greeting.txt")));',
    )
    assert run("pom.xml", "src/main/java/app/Main.java", "greeting.txt").stdout == "named"


def test_a_resource_is_a_file_on_the_class_path_and_collides_with_no_file_of_the_program(run, tmp_path):
    body = """Files.createDirectory(Path.of("reports"));
        var text = Files.readString(Path.of(Main.class.getResource("/reports/form.txt").toURI()));
        Files.writeString(Path.of("greeting.txt"), text, StandardOpenOption.CREATE_NEW);"""
    write_main(made(tmp_path, **{"src/main/resources/reports/form.txt": "hello"}), body)
    result = run("--save-files", "saved", "src/main/java/app/Main.java")
    saved = {file.name: file.read_text() for file in tmp_path.glob("saved/*")}
    assert (result.exit_code, saved) == (0, {"greeting.txt": "hello"}), result.stderr


def test_a_service_gets_its_providers_and_a_missing_one_is_named(run, tmp_path):
    files = {
        "src/main/resources/META-INF/services/java.lang.Runnable": "other.Outer$Job # nested\nother.Gone",
        "src/main/java/other/Outer.java": """package other; public class Outer {
            public static class Job implements Runnable { public void run() { Helper.print(); } } }""",
        "src/main/java/other/Helper.java": """package other;
            class Helper { static void print() { System.out.print("ran"); } }""",
    }
    write_main(made(tmp_path, **files), "ServiceLoader.load(Runnable.class).forEach(Runnable::run);")
    result = run("src/main/java/app/Main.java")
    assert (result.stdout, "lacks them: other.Gone" in result.stderr) == ("ran", True), result.stderr


def test_tests_get_junits_settings_and_extensions_from_the_resources(run, tmp_path):
    settings = "junit.jupiter.extensions.autodetection.enabled=true"
    files = {
        "src/test/resources/junit-platform.properties": settings,
        "src/test/resources/META-INF/services/org.junit.jupiter.api.extension.Extension": "Veto",
        "src/test/java/Veto.java": """import org.junit.jupiter.api.extension.*;
            public class Veto implements BeforeEachCallback {
                public void beforeEach(ExtensionContext c) { throw new Error("vetoed"); } }""",
    }
    made(tmp_path, **files)
    assert "vetoed" in run("src/test/java/app/MainTest.java").stderr


def test_a_large_resource_is_sent_once_and_found_at_both_paths(run, tmp_path):
    (tmp_path / "src/main/resources/silence.wav").write_bytes(bytes(7_000_000))
    body = """System.out.print(Main.class.getResourceAsStream("/silence.wav").readAllBytes().length
        + Files.size(Path.of("src/main/resources/silence.wav")));"""
    write_main(tmp_path, body)
    result = run("src/main")
    assert (result.stdout, result.stderr) == ("14000000", "")


def test_an_empty_folder_arrives_empty(run, tmp_path):
    (tmp_path / "inbox").mkdir()
    write_main(tmp_path, 'System.out.print(Files.list(Path.of("inbox")).count());')
    assert run("src/main/java/app/Main.java").stdout == "0"
