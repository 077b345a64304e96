"""The doubts about tests that a program passes by doing nothing, on a real cluster."""

import json
import re

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.teaching.scoring.points.gate import Doubtful
from tests.support.folders import made
from tests.support.teaching.grading_files import TEST

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"
PAIR = {"1.in": "20\n", "1.out": "30\n"}
EMPTY_PAIR = {"2.in": "5\n", "2.out": ""}
CLASSROOM = {
    "tests": [
        {
            "name": "any",
            "setup": "javac Kiln.java",
            "run": "java Kiln",
            "output": "a*",
            "comparison": "regex",
            "points": 2,
        }
    ]
}


def program(name, body=""):
    return f"public class {name} {{ public static void main(String[] args) {{ {body} }} }}"


HEATS = program("Kiln", "if (new java.util.Scanner(System.in).nextInt() > 9) System.out.println(30);")


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def test_an_empty_expected_output_withholds_the_grades_until_it_has_no_points(url, tmp_path):
    task = made(tmp_path / "task", **PAIR, **EMPTY_PAIR, **{"assignment.yml": LIMITS})
    export = made(tmp_path / "export", **{"jon/Kiln.java": HEATS})
    command = ["grade", "--gateway", url, str(task), str(export)]
    ran = CliRunner().invoke(main, command)
    assert ran.exit_code == 78, ran.output
    assert "passes 2, because the expected output is empty" in ran.output
    answer = re.search("Give no points for that: `(.+)`", ran.output)[1]
    made(task, **{"assignment.yml": LIMITS + answer})
    answered = CliRunner().invoke(main, command)
    assert answered.exit_code == 0, ran.output + answered.output


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("files", "settings", "reason", "is_doubt"),
    [
        (PAIR | EMPTY_PAIR, "main_class: shop.Kiln", "2, because the expected output is empty", True),
        (EMPTY_PAIR | {"BankTest.java": TEST}, "", "2, because the expected output is empty", True),
        (PAIR | EMPTY_PAIR, "points: {'2': 0}", "", False),
        (PAIR | {"plan": "30"}, "output_file: plan\nfiles: [plan]", "1, because programs start with", True),
        (PAIR | {"plan": "20"}, "output_file: plan\nfiles: [plan]", "", False),
        (PAIR | {"Check.java": program("Check")}, "checker: Check.java", "1, because the checker", True),
        (PAIR | {"Check.java": program("Check", "System.exit(1);")}, "checker: Check.java", "", False),
        ({"1.in": "", "Talk.java": program("Talk")}, "interactor: Talk.java", "the interactor", True),
        (PAIR | {"1.out": "Degrees: "}, "prompts: ['Degrees:']", "has only prompts", True),
        ({"1.in": "", "solution/Kiln.java": program("Kiln")}, "", "the solution prints nothing", True),
        ({}, "tests: [{args: [a]}]\nexpected: any", "", False),
        (PAIR | EMPTY_PAIR | {"solution/Kiln.java": HEATS}, "", "2, because the expected output", False),
        ({".github/classroom/autograding.json": json.dumps(CLASSROOM)}, "", "the course's comparison", False),
    ],
)
def test_publish_names_the_tests_that_an_idle_program_passes(
    url, tmp_path, files, settings, reason, is_doubt
):
    task = made(tmp_path / "task", **files, **{"assignment.yml": LIMITS + settings})
    if is_doubt:
        with pytest.raises(Doubtful, match=f"a program that does nothing passes.*{reason}"):
            Client(url).prepare_exercise(task)
        return
    _version, notes = Client(url).prepare_exercise(task)
    found = "".join(note for note in notes if note.startswith("a program that does nothing"))
    assert bool(found) == bool(reason), notes
    assert reason in found
