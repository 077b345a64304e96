"""The warnings about tests that a program passes by doing nothing, on a real cluster."""

import json

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from tests.support.grading_files import TEST, made

LIMITS = "limits: {wall_s: 60, compile_s: 60}\n"
PAIR = {"1.in": "20\n", "1.out": "30\n"}
EMPTY_PAIR = {"2.in": "5\n", "2.out": ""}
EARNS_ALL = "A program that does nothing gets all points"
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


@pytest.fixture
def url(shared):
    return f"http://127.0.0.1:{shared.http_port}"


def test_the_last_line_of_grade_says_that_an_idle_program_gets_all_points(url, tmp_path):
    task = made(tmp_path / "task", **EMPTY_PAIR, **{"assignment.yml": LIMITS})
    export = made(tmp_path / "export", **{"jon/Kiln.java": program("Kiln")})
    for arguments in ([str(task), str(export)], ["--check", str(task)]):
        ran = CliRunner().invoke(main, ["grade", "--gateway", url, *arguments])
        assert ran.exit_code == 0, ran.output
        assert "passes 2, because the expected output is empty" in ran.output
        assert EARNS_ALL in ran.output.splitlines()[-1]


@pytest.mark.lengthy
@pytest.mark.parametrize(
    ("files", "settings", "reason", "earns_all"),
    [
        (PAIR | EMPTY_PAIR, "main_class: shop.Kiln", "2, because the expected output is empty", False),
        (EMPTY_PAIR | {"BankTest.java": TEST}, "", "2, because the expected output is empty", False),
        (PAIR | EMPTY_PAIR, "points: {'2': 0}", "", False),
        (PAIR | {"plan": "30"}, "output_file: plan\nfiles: [plan]", "1, because programs start with", True),
        (PAIR | {"plan": "20"}, "output_file: plan\nfiles: [plan]", "", False),
        (PAIR | {"Check.java": program("Check")}, "checker: Check.java", "1, because the checker", True),
        (PAIR | {"Check.java": program("Check", "System.exit(1);")}, "checker: Check.java", "", False),
        ({"1.in": "", "Talk.java": program("Talk")}, "interactor: Talk.java", "the interactor", True),
        (PAIR | {"1.out": "Degrees: "}, "prompts: ['Degrees:']", "has only prompts", True),
        ({"1.in": "", "solution/Kiln.java": program("Kiln")}, "", "the solution prints nothing", True),
        ({}, "tests: [{args: [a]}]\nexpected: any", "any output is accepted", True),
        ({".github/classroom/autograding.json": json.dumps(CLASSROOM)}, "", "the course's comparison", True),
    ],
)
def test_publish_names_the_tests_that_an_idle_program_passes(
    url, tmp_path, files, settings, reason, earns_all
):
    task = made(tmp_path / "task", **files, **{"assignment.yml": LIMITS + settings})
    _version, warnings = Client(url).prepare_exercise(task)
    found = "".join(warning for warning in warnings if warning.startswith("a program that does nothing"))
    assert bool(found) == bool(reason), warnings
    assert reason in found
    assert warnings[-1].startswith(EARNS_ALL) == earns_all
