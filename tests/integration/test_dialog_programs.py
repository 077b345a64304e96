"""Programs with `JOptionPane` on a real cluster: their input/output tests, and typed answers."""

import json
import uuid
from urllib.request import Request, urlopen

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.api.exercises import RUN, RulesAsked
from cluster.teaching.client.exercises import Link, StudentClient
from tests.support.folders import made

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"
SETTING = "dialogs: console"
KILN = """import static javax.swing.JOptionPane.*;
public class Kiln {
    public static void main(String[] args) { show(Integer.parseInt(showInputDialog("Degrees?"))); }
    static void show(int degrees) { showMessageDialog(null, degrees + 10); }
}"""
WRONG = KILN.replace("10", "11")
PAIR = {"1.in": "20\n", "1.out": "Degrees?\n30\n"}
CALL = "calls: ['Kiln.show(1)']\n"


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def create_task(tmp_path, settings, files):
    return made(
        tmp_path / "task", **files, **{"solution/Kiln.java": KILN, "assignment.yml": LIMITS + settings}
    )


@pytest.mark.lengthy
def test_solution_defines_what_the_dialogs_show(url, tmp_path):
    task = create_task(tmp_path, f"{CALL}{SETTING}\nprompts: ['Degrees?']", {"1.in": "20\n", "2.in": "5\n"})
    sources = {
        "ida": KILN.replace("Degrees?", "How hot?"),
        "jon": WRONG,
        "kim": KILN.replace("null", "new javax.swing.JFrame()"),
    }
    folders = [made(tmp_path / name, **{"Kiln.java": text}) for name, text in sources.items()]
    grades = {each.name: each for each in Client(url).grade(task, folders)}
    assert {name: each.points for name, each in grades.items()} == {"ida": 3, "jon": 0, "kim": 0}
    assert "without other windows" in grades["kim"].notes[-1]


def test_exercise_answers_the_dialogs_of_submissions_and_runs(url, tmp_path):
    client = Client(url)
    version, _warnings = client.prepare_exercise(create_task(tmp_path, SETTING, PAIR))
    exercise = client.exercises.publish(f"dialogs-{uuid.uuid4().hex}", version, RulesAsked(practice=True))
    student = StudentClient(str(Link(url, exercise.id, exercise.practice_credential)))
    assert student.wait(student.submit({"Kiln.java": KILN.encode()})).result.points == 1
    assert student.wait(student.submit({"Kiln.java": WRONG.encode()})).result.points == 0
    request = Request(
        url + RUN,
        json.dumps({"files": {"Kiln.java": KILN}, "stdin": "1\n"}).encode(),
        {"Content-Type": "application/json", "Authorization": f"Bearer {exercise.practice_credential}"},
    )
    with urlopen(request, timeout=120) as response:
        assert json.load(response)["runs"][0]["stdout"] == "Degrees?\n11\n"


@pytest.mark.parametrize(("settings", "files"), [("", PAIR), ("", {"1.in": "20\n"}), (CALL, {})])
def test_refusal_of_a_solution_with_dialogs_names_the_setting(url, tmp_path, settings, files):
    with pytest.raises(ConfigError, match=f"`{SETTING}`"):
        Client(url).prepare_exercise(create_task(tmp_path, settings, files))


def test_test_command_names_the_setting_and_passes_with_it(url, tmp_path):
    folder = made(tmp_path / "work", **PAIR, **{"Kiln.java": KILN})
    command = ["test", "--gateway", url, str(folder)]
    assert f"write `{SETTING}`" in CliRunner().invoke(main, command).output
    (folder / "assignment.yml").write_text(SETTING)
    ran = CliRunner().invoke(main, command)
    assert ran.exit_code == 0, ran.output


def test_interactive_program_waits_at_its_dialog(url):
    with Client(url).connect(KILN, display="auto") as program:
        assert program.read().endswith("Degrees?\n")
        program.send("1\n")
        assert program.read() == "11\n"
