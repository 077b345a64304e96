"""No command sends a file that the user has neither named nor been told of."""

import json
from pathlib import Path

import pytest

from cluster.cli import announcements
from cluster.cli.announcements import Announcer
from cluster.cli.project_tests import read_module_files
from cluster.projects.model import read_project
from tests.support.clients.cli import Gateway, invoke, set_response
from tests.support.folders import made

FILES = {
    "A.java": 'public class A { B b; Object[] o = {new File("a.txt"), new File("data")}; }',
    "B.java": "class B { }",
    "a.txt": "12",
    **{f"data/{number}.txt": str(number) * 512 for number in range(4)},
}
LINES = ["sending B.java (11 B)", "sending a.txt (2 B)", "sending 4 files of data/ (2.0 KiB)"]


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(made(tmp_path, **FILES))
    set_response(monkeypatch, 200, '{"job": "j", "verdict": "ok", "runs": [{"verdict": "ok"}]}')


def list_sent():
    return sorted(json.loads(Gateway.asked[-1][1]).get("files", ()))


def test_added_files_are_announced_once_even_if_the_gateway_refuses_each_form(gateway, monkeypatch):
    set_response(monkeypatch, 413, "{}")
    *lines, error = invoke("run", "--gateway", gateway, "A.java").stderr.splitlines()
    assert (lines, "The largest files: A.java" in error) == (LINES, True)


def test_named_files_are_not_announced(gateway):
    assert (invoke("run", "--gateway", gateway, ".").stderr, list_sent()) == ("", sorted(FILES))


def test_a_folder_whose_files_are_sent_is_not_announced_as_empty(gateway, tmp_path, monkeypatch):
    source = 'class Game { Object saved = new FileWriter("res/saves/b.txt"); }'
    roots = """<classpath><classpathentry kind="src" path="src"/>
        <classpathentry kind="src" path="res"/></classpath>"""
    files = {".classpath": roots, "src/Game.java": source, "res/saves/a.txt": "1", "res/saves/c.txt": "2"}
    monkeypatch.chdir(made(tmp_path / "game", **files))
    assert invoke("run", "--gateway", gateway, ".").stderr == ""
    assert "res/saves/a.txt" in list_sent()


def test_a_link_that_leaves_a_named_folder_is_announced(gateway):
    Path("data/notes").symlink_to("../a.txt")
    ran = invoke("run", "--gateway", gateway, "B.java", "data")
    assert ran.stderr == "sending data/notes (2 B, a link to a.txt)\n"


def test_a_name_cannot_erase_or_forge_a_line(capsys):
    Announcer().announce([Path("a\x1b[2K\r\nb")])
    assert capsys.readouterr().err == "sending a\ufffd[2K\ufffdb (0 B)\n"


@pytest.mark.parametrize(("options", "variable"), [(["--no-find-data"], "1"), ([], "0")])
def test_the_search_can_be_switched_off(gateway, monkeypatch, options, variable):
    monkeypatch.setenv("JAVACLUSTER_FIND_DATA", variable)
    invoke("run", "--gateway", gateway, *options, "A.java")
    assert list_sent() == ["A.java", "B.java"]


def test_a_dry_run_lists_each_file_and_sends_nothing(gateway):
    ran = invoke("run", "--gateway", gateway, "--dry-run", "A.java")
    listed = [line.split()[0] for line in ran.stdout.splitlines()]
    assert (ran.exit_code, listed, Gateway.asked) == (0, sorted(FILES), [])


@pytest.mark.parametrize(
    ("is_remote", "has_person", "words", "answer", "is_asked", "is_sent"),
    [
        (True, True, [], b"y\n", True, True),
        (True, True, [], b"\n", True, False),
        (True, True, ["--yes"], b"", False, True),
        (True, True, ["data"], b"", False, True),
        (True, False, [], b"", False, True),
        (False, True, [], b"", False, True),
    ],
)
def test_only_a_person_is_asked_before_an_unnamed_folder_leaves_the_host(
    gateway, monkeypatch, is_remote, has_person, words, answer, is_asked, is_sent
):
    if is_remote:
        monkeypatch.setattr("cluster.config.node.is_loopback", lambda _host: False)
    monkeypatch.setattr(announcements, "has_person", lambda: has_person)
    ran = invoke("run", "--gateway", gateway, "--stdin", "a.txt", "A.java", *words, stdin=answer)
    assert ("Send 4 files of data/ (2.0 KiB) to 127.0.0.1?" in ran.stderr) == is_asked
    assert ("data/0.txt" in list_sent(), "did not get data" in ran.stderr) == (is_sent, not is_sent)


@pytest.fixture
def project_source(tmp_path, monkeypatch):
    """A program that reads one file among its project's sources, and overwrites another."""
    code = 'new FileReader("src/main/java/p/in.txt"); new FileWriter("src/main/java/p/out.txt");'
    source = "src/main/java/p/A.java"
    files = {f"src/main/java/{name}": "1" for name in ("p/in.txt", "p/out.txt", "exam/answers.txt")}
    files["src/main/resources/logo.txt"] = "1"
    files[source] = f"package p; public class A {{ void f() throws Exception {{ {code} }} }}"
    monkeypatch.chdir(made(tmp_path / "project", **files))
    return source


@pytest.mark.parametrize(("answer", "is_sent"), [(b"y\n", True), (b"\n", False)])
def test_a_person_decides_on_unnamed_files_among_a_projects_sources(
    gateway, monkeypatch, project_source, answer, is_sent
):
    monkeypatch.setattr("cluster.config.node.is_loopback", lambda _host: False)
    monkeypatch.setattr(announcements, "has_person", lambda: True)
    ran = invoke("run", "--gateway", gateway, "--stdin", "../a.txt", project_source, stdin=answer)
    assert ran.stderr.startswith("Send 2 files of src/main/java/")
    assert any(name.endswith("answers.txt") for name in list_sent()) == is_sent
    assert {"src/main/java/p/in.txt", "target/classes/logo.txt"} <= set(list_sent())


def test_a_projects_file_is_saved_if_the_program_may_have_rewritten_it(gateway, project_source):
    ran = invoke("run", "--gateway", gateway, "--save-files", "saved", project_source)
    assert list(Path("saved").rglob("*.txt")) == [Path("saved/src/main/java/p/out.txt")], ran.stderr


def test_test_announces_what_it_adds_to_a_named_file(gateway, monkeypatch):
    Path("ATest.java").write_text("import org.junit.*; class ATest { B b; File f; @Test void a() { } }")
    set_response(monkeypatch, 403, "{}")
    assert invoke("test", "--gateway", gateway, "ATest.java").stderr.splitlines()[:3] == LINES


def test_tests_that_cannot_open_files_get_only_junits_settings():
    Path("A.java").write_text('import org.junit.*; class A { String s = "a.txt"; }')
    Path("junit-platform.properties").write_text("")
    project = read_project(Path())
    files = read_module_files(project, project.modules[0], has_libraries=False)
    assert list(files.data) == ["junit-platform.properties"]


@pytest.mark.teaching
def test_an_assignments_data_and_links_to_other_places_are_announced(tmp_path, capsys):
    from cluster.teaching.assignments.folder import read_assignment
    from cluster.teaching.cli.assignment_files import announce_assignment

    made(tmp_path, **{"task/1.in": "grades.csv", "task/grades.csv": "ann", "task/README.md": "text"})
    Path("task/1.out").symlink_to("../a.txt")
    announce_assignment(read_assignment(Path("task")))
    lines = ["sending task/1.out (2 B, a link to a.txt)", "sending task/grades.csv (3 B)"]
    assert capsys.readouterr().err.splitlines() == lines
