"""The directions after a wrong command or option, and `help`."""

import shlex

import click
import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.cli.help_examples import EXAMPLES
from cluster.cli.suggestions import NEVER_SUGGESTED, SYNONYMS, Group
from tests.support.clients.command_tree import list_commands


def invoke(line):
    return CliRunner().invoke(main, line.split(), prog_name="javacluster")


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("typed", "direction"),
    [
        ("stauts", "Did you mean `javacluster status`?"),
        ("STATUS", "Did you mean `javacluster status`?"),
        ("help stauts", "Did you mean `javacluster status`?"),
        ("exercise list", "Did you mean `javacluster exercises`?"),
        ("exercises lsit", "Did you mean `javacluster exercises list`?"),
        ("exercises grades", "Did you mean `javacluster exercises students`?"),
        ("students", "Did you mean `javacluster exercises students`?"),
        ("stop", "Did you mean `javacluster down`?"),
        ("restart", "Did you mean `javacluster down`, then `javacluster up`?"),
        ("Main.java", "To run it: `javacluster run Main.java`"),
        ("init week1", "`javacluster new` makes an exercise"),
        ("run --timeout 2 Main.java", "--limit wall_s=SECONDS"),
        ("--gateway http://gateway.test status", "Put options after the command"),
        ("--versoin", "--version"),
        ("grade week1", "pass --check"),
        ("help run twice", "leave out 'twice'"),
    ],
)
def test_mistake_gets_a_direction(typed, direction):
    ran = invoke(typed)
    assert ran.exit_code == 2
    assert direction in ran.stderr


def test_class_name_gets_the_name_of_its_source(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert "Did you mean" not in invoke("run Main --dry-run").stderr
    (tmp_path / "Main.java").write_text("class Main {}")
    assert "Did you mean Main.java?" in invoke("run Main --dry-run").stderr


def test_unrelated_word_gets_no_suggestion():
    assert invoke("xylophone").stderr.endswith("No such command 'xylophone'.\n")


def test_advice_names_no_option_that_the_command_lacks():
    assert "--limit" not in invoke("status --timeout 2").stderr


@pytest.mark.parametrize("command", sorted(NEVER_SUGGESTED))
def test_command_that_changes_grades_is_never_suggested(command):
    for typed in (f"{command}x", command[:-1], f"{command.rpartition(' ')[2]}x"):
        ran = invoke(typed)
        assert "No such command" in ran.stderr
        assert not any(f"`javacluster {each}`" in ran.stderr for each in NEVER_SUGGESTED)


def test_tables_name_only_commands_that_exist():
    commands = list_commands().keys()
    meant = {each for steps in SYNONYMS.values() for each in steps}
    assert {*meant, *NEVER_SUGGESTED, *EXAMPLES} <= commands
    assert not meant & NEVER_SUGGESTED
    assert not SYNONYMS.keys() & commands


def test_every_group_gives_directions():
    groups = [each.command for each in list_commands().values() if isinstance(each.command, click.Group)]
    assert [each.name for each in groups if not isinstance(each, Group)] == []


@pytest.mark.teaching
@pytest.mark.parametrize("command", ["", "run", "exercises", "exercises links"])
def test_help_command_prints_what_the_option_prints(command):
    ran = invoke(f"help {command}")
    assert (ran.exit_code, ran.stdout) == (0, invoke(f"{command} --help").stdout)


@pytest.mark.parametrize("command", EXAMPLES)
def test_examples_are_shown_and_have_valid_options(command):
    commands = list_commands()
    for example in EXAMPLES[command]:
        assert f"javacluster {command} {example}".rstrip() in commands[command].get_help()
        arguments = shlex.split(example)
        context = commands[command]
        if isinstance(context.command, click.Group):
            context = commands[f"{command} {arguments.pop(0)}"]
        values, extra, _order = context.command.make_parser(context).parse_args(arguments)
        required = [each.name for each in context.command.params if each.required]
        assert (extra, [name for name in required if not isinstance(values.get(name), str | tuple)]) == (
            [],
            [],
        )
