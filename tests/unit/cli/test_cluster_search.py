"""How a command finds its cluster: by options, by variables, or in a parent folder."""

import os
from pathlib import Path
from types import SimpleNamespace

import click
import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.cli.cluster_search import SEARCHING_COMMANDS
from cluster.cli.up import _print_next_steps
from tests.support.clients.command_tree import list_commands, select_with_option

STORED = "http://stored.test:8888"


@pytest.fixture
def parent(tmp_path, monkeypatch):
    """A cluster's directory, two folders above the current one."""
    (tmp_path / ".javacluster").mkdir()
    (tmp_path / "week1/solution").mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "week1/solution")
    monkeypatch.delenv("JAVACLUSTER_DIRECTORY")
    return tmp_path / ".javacluster"


def parse(words, *arguments):
    """Return the values that a command would get, without running it."""
    context = list_commands()[words]
    return context.command.make_context(context.info_name, [*arguments], context.parent).params


@pytest.mark.teaching
def test_nearest_cluster_of_a_parent_is_found(parent):
    assert parse("status")["directory"] == parent
    Path("../.javacluster").mkdir()
    assert parse("exercises list")["directory"] == parent.parent / "week1/.javacluster"
    Path(".javacluster").mkdir()
    assert parse("status")["directory"] == Path(".javacluster")


def test_named_directory_is_never_replaced(parent, monkeypatch):
    assert parse("status", "--directory", ".javacluster")["directory"] == Path(".javacluster")
    monkeypatch.setenv("JAVACLUSTER_DIRECTORY", "other")
    assert parse("status")["directory"] == Path("other")


def test_another_user_s_cluster_is_not_used(parent, monkeypatch):
    monkeypatch.setattr(os, "geteuid", lambda: parent.stat().st_uid + 1)
    assert parse("status")["directory"] == Path(".javacluster")


@pytest.mark.teaching
@pytest.mark.parametrize("line", ["up", "down", "kill,1", "exercises delete,week1", "courses erase,cs101"])
def test_command_that_makes_stops_or_deletes_stays_in_its_folder(parent, line):
    assert parse(*line.split(","))["directory"] == Path(".javacluster")


def test_no_searching_command_stops_or_deletes():
    assert select_with_option("--directory") >= SEARCHING_COMMANDS
    stopping = {"down", "kill", "drain", "set", "revoke", "drop", "close", "archive"}
    deleting = {"restore", "delete", "erase", "remove", "purge", "regrade", "adopt"}
    assert [each for each in SEARCHING_COMMANDS if each.split()[-1] in stopping | deleting] == []


@pytest.mark.teaching
@pytest.mark.parametrize("line", ["down", "kill 1", "exercises regrade week1", "keys transfer"])
def test_command_that_does_not_search_names_the_parent_s_cluster(parent, line):
    assert f"--directory {parent}" in CliRunner().invoke(main, line.split()).stderr


@pytest.mark.teaching
@pytest.mark.parametrize(("line", "takes_gateway"), [("exercises list", True), ("start", False)])
def test_missing_cluster_names_the_remedies_of_the_command(line, takes_gateway):
    ran = CliRunner().invoke(main, line.split())
    assert (ran.exit_code, "JAVACLUSTER_GATEWAY" in ran.stderr) == (69, takes_gateway)


@pytest.mark.teaching
@pytest.mark.parametrize(
    ("arguments", "gateway"),
    [([], STORED), (["--gateway", "named.test:1"], "http://named.test:1"), (["--directory", "here"], None)],
)
def test_options_win_over_the_variable(monkeypatch, arguments, gateway):
    monkeypatch.setenv("JAVACLUSTER_GATEWAY", "stored.test:8888/")
    assert parse("status", *arguments)["gateway"] == gateway
    assert parse("grade", "week1", *arguments)["gateways"] == ((gateway,) if gateway else ())


@pytest.mark.parametrize("stored", ["", STORED])
def test_steps_after_up_reach_the_new_cluster(monkeypatch, capsys, stored):
    monkeypatch.setenv("JAVACLUSTER_GATEWAY", stored)
    _print_next_steps(SimpleNamespace(directory=Path("/class"), gateway_url="http://local.test"), None)
    assert ("  unset JAVACLUSTER_GATEWAY\n" in capsys.readouterr().out) == bool(stored)


def test_benchmark_ignores_the_variable(monkeypatch):
    monkeypatch.setenv("JAVACLUSTER_GATEWAY", STORED)
    assert parse("bench").get("gateway") is None


def test_empty_variable_is_unset_and_a_wrong_one_is_named(monkeypatch):
    monkeypatch.setenv("JAVACLUSTER_GATEWAY", "")
    assert parse("status")["gateway"] is None
    monkeypatch.setenv("JAVACLUSTER_GATEWAY", "ftp://stored.test")
    with pytest.raises(click.BadParameter) as raised:
        parse("status")
    assert "$JAVACLUSTER_GATEWAY" in raised.value.format_message()
