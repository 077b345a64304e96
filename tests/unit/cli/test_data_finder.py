"""The data files that `javacluster run` finds for a program, and its hints for the others."""

import base64
import json
import os
from pathlib import Path

import pytest

from cluster.cli import data_selection
from cluster.cli.data_finder import find_data
from cluster.cli.data_selection import FoundData, Selection
from cluster.source.path_texts import find_path_texts
from tests.support.clients.cli import Gateway, invoke, set_response
from tests.support.folders import made

FILES = ("a.txt", "day1.txt", "day2.txt", "data/b.csv", "data/deep/c.csv", "p/words.txt", "größe 1.txt")
REWRITES = 'new FileWriter("a.txt"); new FileReader("a.txt");'
NEVER_SENT = (".env", ".ssh/key", "data/.hidden", "data/B.class", "Other.java", "../outside.txt")


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    here = tmp_path / "here"
    for name in (*FILES, *NEVER_SENT):
        (here / name).parent.mkdir(parents=True, exist_ok=True)
        (here / name).write_text(name, encoding="utf-8")
    (here / "out").mkdir()
    monkeypatch.chdir(here)


def find(code, arguments=(), taken=(), others=(), source="A.java"):
    return find_data({Path(source): code}, find_path_texts([code], arguments), Selection(taken, others))


def list_local(found):
    return [file.as_posix() for file in found.origins.values() if file.is_file()]


def run(gateway, monkeypatch, code, *arguments, stdin=b"", source="A.java", **outcome):
    Path(source).write_text(f"public class A {{ {code} }}", encoding="utf-8")
    result = {"job": "j", "verdict": "ok", "runs": [{"verdict": "ok", **outcome}]}
    set_response(monkeypatch, 200, json.dumps(result))
    return invoke("run", "--gateway", gateway, source, *arguments, stdin=stdin)


@pytest.mark.parametrize(
    ("code", "sent"),
    [
        ('import course.In; new In("a.txt")', ["a.txt"]),
        ('new File("./data/../a.txt")', ["a.txt"]),
        ('new File("größe 1.txt")', ["größe 1.txt"]),
        ('new File("data/b.csv")', ["data/b.csv"]),
        ('new File(home + "/data/b.csv")', ["data/b.csv"]),
        ('package p; getResource("words.txt")', ["p/words.txt"]),
        ('new File("data/" + name)', ["data/b.csv", "data/deep/c.csv"]),
        ('new File("day" + (n + 1) + ".txt")', ["day1.txt", "day2.txt"]),
        ('Path.of("day%d.txt".formatted(n))', ["day1.txt", "day2.txt"]),
        ('new FileWriter("out/new.txt")', ["out/.javacluster-folder"]),
        ('new FileWriter("data/" + name)', ["data/.javacluster-folder"]),
        ('new FileWriter("a.txt")', []),
        ('new File("/data").list()', []),
        ('Path.of(home, "data", "b.csv")', ["data/b.csv"]),
        ('new File("data" + "/de" + n + "/c.csv")', ["data/deep/c.csv"]),
        ('new File("data" + "/b" + ending)', ["data/b.csv"]),
        ('new File(name + ".txt"); new File("./" + name + ".txt")', []),
        ('new File("."); new File("/"); new File(""); new File("..")', []),
        ('Files.createDirectory(Path.of("out"))', []),
        ('Files.createFile(Path.of("a.txt"))', []),
        ('var a = Path.of("a.txt"); if (!Files.exists(a)) Files.createFile(a);', ["a.txt"]),
        ('String name = "a.txt"; new URL("file:" + name)', ["a.txt"]),
        ('String name = "a.txt"; new JLabel("<html><img src=file:" + name + ">")', ["a.txt"]),
        ('println("data")', []),
        ('File file; // "a.txt"', []),
    ],
)
def test_a_program_gets_the_files_that_it_names(code, sent):
    found = find(code)
    assert (sorted(found.files), found.withheld) == (sent, ())


@pytest.mark.parametrize(
    ("opening", "is_in_doubt"),
    [
        ("new File(in.nextLine())", True),
        ("new FileReader(new Scanner(System.in).next())", True),
        ('Path.of(JOptionPane.showInputDialog("Name?"))', True),
        ('new File(".").list()', True),
        ("new PrintWriter(new Scanner(System.in).nextLine())", False),
        ('new Scanner(System.in).nextLine(); new File("other.txt")', False),
        ("list.add(new Scanner(new File(args[0])).nextLine())", False),
    ],
)
def test_printed_files_but_no_folders_are_sent_if_a_path_comes_from_outside(opening, is_in_doubt):
    menu = 'println("1)" + "a.txt"); println("day" + n + ".txt"); println("data"); println(".env");'
    sent = ["a.txt", "day1.txt", "day2.txt"] if is_in_doubt else []
    assert sorted(find(f"{menu} {opening};").files) == sent


def test_an_argument_names_a_file():
    assert find("new File(args[1])", ["-v", "a.txt", "\0"]).files == {"a.txt": b"a.txt"}


@pytest.mark.parametrize("name", [*NEVER_SENT, ".ssh", "../here/.env"])
def test_hidden_files_code_and_files_outside_are_never_sent(name):
    assert not list_local(find(f'new File("{name}"); new File(args[0]);', [name, os.path.abspath(name)]))


@pytest.mark.parametrize("target", ["../outside.txt", ".env", "..", ".ssh"])
def test_links_do_not_lead_to_hidden_files_or_outside(target):
    Path("link").symlink_to(target)
    Path("out/link").symlink_to(f"../{target}")
    code = 'new File(choose("link", "link/key", "link/outside.txt", "out", "link/" + n + ".txt"))'
    assert list_local(find(code)) == []


def test_a_folder_beyond_a_limit_is_withheld_whole_but_its_named_files_are_sent(monkeypatch):
    monkeypatch.setattr(data_selection, "FOLDER_FILES_MAX", 1)
    assert find('new File("data")') == FoundData(withheld=("data",))
    assert list(find('new File(new File("data"), "b.csv")').files) == ["data/b.csv"]


def test_files_of_the_command_line_count_once_towards_the_size_and_keep_their_paths(monkeypatch):
    code = 'new File(choose("a.txt", "data/b.csv", "day1.txt"))'
    assert find(code, taken=["a.txt", "data", "day1.txt/x"]).files == {}
    monkeypatch.setattr(data_selection, "FOUND_BYTES_MAX", 9)
    assert find('new File("a.txt")', others=[Path("day1.txt")]).withheld == ("a.txt",)
    assert find('new File("a.txt")', others=[Path("a.txt")]).withheld == ()


@pytest.mark.parametrize(
    ("image", "path", "origin"),
    [
        ('"img/die" + n + ".png"', "img/die1.png", "img/die1.png"),
        ('"src/tiles/" + n + ".png"', "src/tiles/1.png", "src/tiles/1.png"),
        ('A.class.getResource("/tiles/" + n + ".png")', "tiles/1.png", "src/tiles/1.png"),
        ('A.class.getResource(choose("/tiles/1") + ".png")', "tiles/1.png", "src/tiles/1.png"),
        ('A.class.getResource("ace.gif")', "game/ace.gif", "src/game/ace.gif"),
        ('A.class.getResource(card + ".gif")', "game/ace.gif", "src/game/ace.gif"),
        ('choose("red") + ".png"', "red.png", "red.png"),
    ],
)
def test_a_games_image_arrives_without_the_others(image, path, origin):
    names = ("img/die1.png", "img/me.png", "src/tiles/1.png", "src/game/ace.gif", "red.png", "photo.png")
    made(Path(), **dict.fromkeys(names, ""))
    found = find(f"package game; new ImageIcon({image});", source="src/game/A.java")
    assert found.origins == {path: Path(origin)}


def test_a_package_does_not_reach_above_the_current_folder():
    assert find('package here; getResource("/outside.txt");').files == {}


def test_resource_beside_the_sources_is_only_on_the_class_path(gateway, monkeypatch):
    made(Path(), **{"src/words.txt": "words"})
    run(gateway, monkeypatch, 'Object url = A.class.getResource("/words.txt");', source="src/A.java")
    request = json.loads(Gateway.asked[0][1])
    assert request["files"] == {"source-resources/words.txt": "words"}
    (jar,) = request["jars"].values()
    assert b"Class-Path: /tmp/source-resources/" in base64.b64decode(jar["base64"])


def test_run_sends_named_files_from_the_current_folder(gateway, monkeypatch):
    ran = run(gateway, monkeypatch, 'File f = new File("a.txt");', source="p/A.java")
    assert (json.loads(Gateway.asked[0][1])["files"], ran.stderr) == (
        {"a.txt": "a.txt"},
        "sending a.txt (5 B)\n",
    )


@pytest.mark.parametrize(
    ("code", "verdict", "is_saved"),
    [
        (REWRITES, "ok", True),
        (REWRITES, "runtime_error", False),
        ('new File("a.txt").delete();', "ok", False),
    ],
)
def test_an_added_file_is_saved_only_if_the_program_may_have_written_it(
    gateway, monkeypatch, code, verdict, is_saved
):
    run(gateway, monkeypatch, code, "--save-files", "out", verdict=verdict)
    assert Path("out/a.txt").exists() == is_saved


@pytest.mark.parametrize("options", [(), ("--save", "*.txt")])
def test_an_unchanged_copy_replaces_no_file(gateway, monkeypatch, options):
    Path("out/a.txt").write_text("good")
    returned = [{"name": "a.txt", "bytes": 5, "media_type": "text/plain", "base64": "YS50eHQ="}]
    ran = run(
        gateway, monkeypatch, REWRITES, "--save-files", "out", *options, files=returned if options else []
    )
    assert (Path("out/a.txt").read_text(), "out/a.txt is not replaced" in ran.stderr) == ("good", True)


def test_protected_tests_get_no_files_that_the_program_names(gateway, monkeypatch):
    Path("ATest.java").write_text("import org.junit.jupiter.api.*; class ATest { }")
    run(gateway, monkeypatch, 'File f = new File("a.txt");', "--protected", "ATest.java")
    assert "a.txt" not in json.loads(Gateway.asked[0][1]).get("files", {})


@pytest.mark.parametrize(
    ("code", "options", "addition"),
    [
        ("", {"stderr": "java.io.FileNotFoundException: a.txt (No such file or directory)\n"}, "a.txt"),
        ("", {"stdout": "Name? größe 1.txt (No such file or directory)\n"}, "'größe 1.txt'"),
        ("", {"stderr": "java.nio.file.NoSuchFileException: ./data/b.csv\n"}, "data/b.csv"),
        ("File f;", {"stdin": b"3\na.txt\n"}, "a.txt"),
        ("File f;", {"stdin": b"data/\n"}, "data"),
        ("", {"stderr": "java.nio.file.NoSuchFileException: data\n"}, "data"),
        ('File f = new File(".env");', {}, ".env"),
        ("", {"source": "p/A.java", "stderr": "words.txt (No such file or directory)"}, "p/words.txt"),
    ],
)
def test_a_missed_file_that_exists_here_gets_its_command(gateway, monkeypatch, code, options, addition):
    ran = run(gateway, monkeypatch, code, "--", "x y", **options)
    source = options.get("source", "A.java")
    assert ran.stderr.endswith(f"use:\n  javacluster run --gateway {gateway} {source} {addition} -- 'x y'\n")
    assert ", and use" not in ran.stderr


def test_a_file_that_is_missing_here_too_or_was_sent_gets_no_hint(gateway, monkeypatch):
    output = "none.txt (No such file or directory)\n"
    assert run(gateway, monkeypatch, "File f;", "a.txt", stdin=b"a.txt\n", stdout=output).stderr == ""


def test_a_file_outside_gets_the_advice_to_copy_it(gateway, monkeypatch):
    ran = run(gateway, monkeypatch, 'File f = new File("../outside.txt");')
    assert 'Copy the file to the current folder, and open it as "outside.txt"' in ran.stderr


def test_a_program_is_sent_again_without_found_files_that_the_gateway_refuses(gateway, monkeypatch):
    Path("A.java").write_text('class A { File f = new File("a.txt"); }')
    set_response(monkeypatch, 413, "{}")
    assert invoke("run", "--gateway", gateway, "A.java").exit_code == 65
    assert ["files" in json.loads(body) for _kind, body in Gateway.asked] == [True, False]


def test_an_added_file_that_the_program_has_removed_is_not_saved(gateway, monkeypatch):
    run(gateway, monkeypatch, REWRITES, "--save-files", "out", files_removed=["a.txt"])
    assert not Path("out/a.txt").exists()


@pytest.mark.parametrize("name", ["res", "resources"])
@pytest.mark.parametrize(("current", "source"), [(".", "src/A.java"), ("src", "A.java")])
def test_resource_beside_src_is_sent_and_announced(gateway, monkeypatch, name, current, source):
    made(Path(), **{"src/A.java": "", f"{name}/map.txt": "island", f"{name}/other.txt": ""})
    monkeypatch.chdir(current)
    ran = run(gateway, monkeypatch, 'Object url = A.class.getResource("/map.txt");', source=source)
    assert json.loads(Gateway.asked[0][1])["files"] == {"source-resources/map.txt": "island"}
    assert f"{name}/map.txt (6 B)" in ran.stderr


def test_resource_folder_is_not_searched_for_files_without_src_or_through_a_link():
    made(Path(), **{"src/A.java": "", "res/map.txt": ""})
    Path("resources").symlink_to("..")
    assert not find('new File("map.txt")', source="src/A.java").files
    assert not find('getResource("/map.txt")', source="p/A.java").files
    assert not find('getResource("/outside.txt")', source="src/A.java").files


def test_program_with_only_a_library_gets_no_whole_folder_beside_src():
    made(Path(), **{"src/A.java": "", "resources/map.txt": "", "resources/exams/final.txt": ""})
    found = find('import course.In; File f; new In("map.txt"); In.ask("exams");', source="src/A.java")
    assert list_local(found) == ["resources/map.txt"]


def test_resource_beyond_the_size_limit_gets_a_command_that_sends_it(gateway, monkeypatch):
    monkeypatch.setattr(data_selection, "FOUND_BYTES_MAX", 3)
    made(Path(), **{"src/A.java": "", "res/map.txt": "island"})
    code = 'Object url = A.class.getResource("/map.txt");'
    addition = run(gateway, monkeypatch, code, source="src/A.java").stderr.split()[-1]
    run(gateway, monkeypatch, code, addition, source="src/A.java")
    assert json.loads(Gateway.asked[-1][1])["files"]["source-resources/map.txt"] == "island"


def test_a_full_stop_does_not_name_the_folder_of_a_package():
    assert find('package p; getResource(choose("."));', source="p/A.java") == FoundData()


@pytest.mark.parametrize("typed", [b"/", b".", b"..", b".ssh", b"out", b"data"])
def test_a_typed_folder_without_missed_data_gets_no_hint(gateway, monkeypatch, typed):
    assert "hint" not in run(gateway, monkeypatch, "File f;", "data", stdin=typed).stderr


@pytest.mark.parametrize(("root", "place"), [("src", ""), ("res", "source-resources/")])
def test_resource_that_a_data_file_names_gets_a_command_that_sends_it(gateway, monkeypatch, root, place):
    made(Path(), **{"src/A.java": "", "a.txt": "1,/img/ace.png", f"{root}/img/ace.png": "ace"})
    code = 'Object url = A.class.getResource(new Scanner(new File("a.txt")).next());'
    assert "hint" not in run(gateway, monkeypatch, code, source="src/A.java").stderr
    failure = {"source": "src/A.java", "stderr": "java.lang.NullPointerException"}
    addition = run(gateway, monkeypatch, code, **failure).stderr.split()[-1]
    assert "hint" not in run(gateway, monkeypatch, code, addition, **failure).stderr
    assert json.loads(Gateway.asked[-1][1])["files"][f"{place}img/ace.png"] == "ace"


@pytest.mark.parametrize(
    ("name", "addition"), [("p.Lamp$Bulb", "p"), ("Other", "Other.java"), ("p.No", ""), ("A", "")]
)
def test_a_missed_class_gets_a_command_if_its_source_is_here(gateway, monkeypatch, name, addition):
    Path("p/Lamp.java").write_text("package p; class Lamp { }")
    ran = run(gateway, monkeypatch, "", stdout=f"java.lang.ClassNotFoundException: {name}\n")
    assert ran.stderr.partition(" A.java ")[2].strip() == addition
