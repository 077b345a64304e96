"""`javacluster run` with jars, Maven coordinates and build files, on a real cluster."""

import json

import pytest
from click.testing import CliRunner

from cluster.cli import main
from tests.support.jars import make_jar
from tests.support.maven import offline_maven

pytestmark = pytest.mark.integration


@pytest.fixture
def run(shared, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    gateway = f"http://127.0.0.1:{shared.http_port}"

    def run(code, *arguments):
        source = f"public class Main {{ public static void main(String[] a) throws Exception {{ {code} }} }}"
        (tmp_path / "Main.java").write_text(source)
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


@pytest.mark.exhaustive
def test_a_coordinate_and_a_build_file_bring_a_library(run, tmp_path, tmp_path_factory, monkeypatch):
    for name, value in offline_maven(tmp_path_factory.mktemp("maven")).items():
        monkeypatch.setenv(name, value)
    code = 'System.out.print(org.apache.commons.io.FilenameUtils.getExtension("a.txt"));'
    result = run(code, "--dependency", "commons-io:commons-io:debian", "Main.java")
    assert (result.stdout, result.stderr) == ("txt", "resolving dependencies with Maven\n")

    (tmp_path / "pom.xml").write_text(
        "<project><dependencies><dependency><groupId>commons-io</groupId><artifactId>commons-io</artifactId>"
        "<version>debian</version></dependency></dependencies></project>"
    )
    result = run(code, "pom.xml", "Main.java")
    assert (result.stdout, result.stderr) == ("txt", "")
    assert "hint: To use the dependencies of pom.xml" in run(code, ".").stderr
    (tmp_path / "src/main/resources").mkdir(parents=True)
    (tmp_path / "src/main/resources/a.txt").write_text("found")
    read = 'System.out.write(Main.class.getResourceAsStream("/a.txt").readAllBytes()); System.out.flush();'
    assert run(read, "pom.xml", "Main.java", "src/main").stdout == "found"
