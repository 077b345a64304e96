"""`javacluster run` with windows: the display that it sends, and the pictures that it saves."""

import json
from pathlib import Path

import msgspec
import pytest

from cluster.api.schemas import CompilationResult, ProgramResult, RunResult
from cluster.wire.jobs import Verdict
from cluster.wire.windows import Picture
from tests.support.clients.cli import Gateway, invoke, set_response

SWING = "import javax.swing.*; public class P {}"
HEADER = bytes(33)
WINDOW = Picture("Title", 2, 1, HEADER + b"first")
SAVED = Path("P-window.png")


@pytest.fixture
def run(gateway, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def start(
        *options, source=SWING, windows=(WINDOW,), verdict=Verdict.OK, detail="wall", main_class="app.P"
    ):
        Path("P.java").write_text(source)
        compilation = CompilationResult(
            diagnostics=(), text="", seconds=0, main_class=main_class, entry="main"
        )
        runs = (RunResult(verdict=verdict, detail=detail, windows=windows),)
        result = ProgramResult(job="j", verdict=verdict, compilation=compilation, runs=runs)
        set_response(monkeypatch, 200, msgspec.json.encode(result).decode())
        return invoke("run", "--gateway", gateway, *options, "P.java")

    return start


def read_display():
    return json.loads(Gateway.asked[-1][1]).get("display")


@pytest.mark.parametrize(
    ("options", "sent"),
    [
        ((), "auto"),
        (("--trace",), "console"),
        (("--display=windows",), "windows"),
        (("--display=none",), None),
    ],
)
def test_the_display_follows_the_options(run, options, sent):
    assert run(*options).exit_code == 0
    assert read_display() == sent


def test_a_console_program_gets_no_display(run):
    assert run(source="public class P {}", windows=()).output == ""
    assert read_display() is None


@pytest.mark.parametrize("option", ["--trace", "--trace-test=T.t"])
def test_windows_are_refused_with_a_trace(run, option):
    assert "--display" in run("--display=windows", option).stderr
    assert not Gateway.asked


def test_a_second_run_replaces_the_picture(run):
    assert 'saved P-window.png: window "Title", 2 x 1 pixels\nnote: ' in run().stderr
    assert "playground: http://" in run(windows=(Picture("", 2, 1, HEADER + b"second"),)).stderr
    assert list(Path().glob("*.png")) == [SAVED]
    assert SAVED.read_bytes().endswith(b"second")


def test_edited_pictures_other_files_and_links_are_kept(run):
    run()
    edited = SAVED.read_bytes() + b"edit"
    SAVED.write_bytes(edited)
    Path("P-window-2.png").write_text("mine")
    Path("P-window-3.png").symlink_to("missing")
    lines = run(windows=(WINDOW, WINDOW)).stderr.splitlines()
    assert [line.partition(":")[0] for line in lines] == [
        "saved P-window-4.png",
        "saved P-window-5.png",
        "note",
    ]
    assert SAVED.read_bytes() == edited
    assert Path("P-window-2.png").read_text() == "mine"


def test_titles_and_class_names_stay_text(run):
    ran = run(windows=(Picture("\x1b[2J\n", 2, 1, HEADER),), main_class="../a/b")
    assert ran.stderr.startswith('saved _a_b-window.png: window "\\u001b[2J\\u000a"')


def test_json_saves_pictures_only_in_a_named_folder(run):
    assert json.loads(run("--json").stdout)["runs"][0]["windows"]
    assert "warning" not in run("--json", "--save-files=out").stderr
    assert list(Path().rglob("*.png")) == ["out" / SAVED]


def test_an_unwritable_folder_gives_a_warning_for_each_picture(run):
    ran = run("--save-files=P.java/out", windows=(WINDOW, WINDOW))
    assert ran.exit_code == 0
    assert ran.stderr.count("warning: can't save the picture") == 2


def test_an_animation_gets_its_picture_and_an_explanation(run):
    ran = run(verdict=Verdict.TIME_LIMIT)
    assert ran.exit_code == 1
    assert "an animation runs until its time limit" in ran.stderr
    assert SAVED.exists()


def test_a_drawing_that_runs_out_of_cpu_time_gets_a_remedy(run):
    assert "enableDoubleBuffering" in run(verdict=Verdict.TIME_LIMIT, detail="cpu").stderr
