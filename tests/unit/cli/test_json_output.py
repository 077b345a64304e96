"""`--json`: which commands have it, and what they print."""

import json

import click
import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.cli.json_output import confirm, json_option, print_json
from cluster.local.diagnosis import Finding, Status
from tests.support.clients.command_tree import list_commands, select_with_option
from tests.support.folders import made


@click.command()
@json_option
def ask():
    click.echo("preview")
    confirm("Continue?", abort=True)
    click.echo("done")
    print_json({"name": "Zoë \udce9"})


def test_text_is_printed_without_the_option():
    ran = CliRunner().invoke(ask, [], "y\n")
    assert (ran.stdout, ran.stderr) == ("preview\nContinue? [y/N]: y\ndone\n", "")


def test_question_and_its_subject_go_to_standard_error():
    ran = CliRunner().invoke(ask, ["--json"], "y\n")
    assert json.loads(ran.stdout) == {"name": "Zoë \udce9"}
    assert ran.stderr.startswith("preview\nContinue?")
    assert "done" not in ran.stderr


def test_command_without_a_result_prints_nothing():
    ran = CliRunner().invoke(ask, ["--json"], "n\n")
    assert (ran.exit_code, ran.stdout) == (1, "")


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("argument", "points"), [("class", {"ann": 1, "bob": 0}), ("--check", {"the solution": 1})]
)
def test_grade_prints_the_points_of_each_submission(tmp_path, monkeypatch, argument, points):
    from tests.support.teaching.grading_files import TEST
    from tests.support.teaching.grading_gateway import GradingGateway, serving

    right = "class Bank { void pays() { } }"
    files = {"bank/BankTest.java": TEST, "bank/solution/Bank.java": right}
    files |= {"class/ann/Bank.java": right, "class/bob/Bank.java": "class Bank { }"}
    monkeypatch.chdir(made(tmp_path, **files))
    with serving(GradingGateway()) as url:
        ran = CliRunner().invoke(main, ["grade", "--json", "--gateway", url, "bank", argument])
    grades = json.loads(ran.stdout)["grades"]
    assert {each["name"]: each["points"] for each in grades} == points
    assert [(test["name"], test["verdict"]) for test in grades[0]["tests"]] == [("BankTest.pays", "passed")]


WITHOUT_JSON = {
    "it prints help, a script or one value": ("help", "completion", "schema", "version", "keys token"),
    "it serves until it is stopped": ("node", "mcp", "kubernetes node"),
    "its result is the files that it writes": (
        *("new", "init", "install-jdk", "exercises export", "drill"),
        *("kubernetes pod", "kubernetes secrets"),
    ),
    "`status --json` or `voters --json` shows the new state": (
        *("up", "down", "kill", "start", "drain", "voters prepare", "voters set", "kubernetes voters"),
    ),
    "its result is the exit status": (
        *("check-config", "keys revoke", "keys purge", "exercises delete", "exercises revoke"),
        *("courses archive", "courses unarchive", "courses delete", "courses revoke"),
    ),
}


@pytest.mark.teaching
def test_each_command_has_the_option_or_a_reason_to_lack_it():
    commands = {words for words, each in list_commands().items() if not isinstance(each.command, click.Group)}
    exempt = {words for group in WITHOUT_JSON.values() for words in group}
    assert commands - select_with_option("--json") == exempt


def test_doctor_prints_each_check_and_keeps_its_exit_status(monkeypatch):
    finding = Finding("jdk", Status.FAILED, "none", script="install-it")
    monkeypatch.setattr("cluster.cli.doctor.diagnose", lambda *_arguments: [finding])
    monkeypatch.setattr("cluster.cli.doctor._plan_nodes", lambda *_arguments: [])
    ran = CliRunner().invoke(main, ["doctor", "--json"])
    result = json.loads(ran.stdout)
    assert result["checks"] == [{"subject": "jdk", "status": Status.FAILED.value, "text": "none"}]
    assert (ran.exit_code, "install-it" in result["install"]) == (69, True)
