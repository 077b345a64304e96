"""The version that publishing makes of an assignment."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.client.sender import Sender
from cluster.errors import ConfigError
from cluster.teaching.authoring.publication import prepare_version
from cluster.teaching.scoring.published.version import encode_version
from tests.support.folders import made
from tests.support.teaching.grading_course import FULL, HALF, TESTS

TASK = {"BankTest.java": TESTS.replace("Checks", "BankTest")}


def test_starter_code_that_earns_every_point_is_refused(url, tmp_path):
    made(tmp_path, **TASK, **{"Bank.java": FULL})
    with pytest.raises(ConfigError, match=r"would get a solution: unchanged starter code \(Bank.java\)"):
        prepare_version(tmp_path, Client(url).grade, protected=False)


@pytest.mark.parametrize(
    ("settings", "printed", "status"),
    [
        ("", "earns 1 of 2 points\n", 0),
        ("out_of: 30\nmanual: {Design: 10}", "earns 10 of 20 points in your tests\n", 0),
        ("points: {pays: 3}", "earns 3 of 4 points [free_points]", 78),
        ("points: {pays: 3}\nconfirmed: [the starter code earns more than half]", "earns 3 of 4 points\n", 0),
        ("points: {pays: 3}\nconfirmed: [the starter code is complete]", "earns 3 of 4 points\n", 0),
    ],
)
def test_publish_prints_the_starters_points_and_asks_above_half(url, tmp_path, settings, printed, status):
    made(tmp_path, **TASK, **{"Bank.java": HALF, "assignment.yml": f"unprotected: true\n{settings}"})
    ran = CliRunner().invoke(main, ["publish", "--gateway", url, "--dry-run", str(tmp_path)])
    assert (ran.exit_code, printed in ran.output) == (status, True), ran.output


def test_a_version_does_not_store_the_starters_points_which_the_last_release_could_not_read(url, tmp_path):
    made(tmp_path, **TASK, **{"Bank.java": HALF})
    version, _warnings = prepare_version(tmp_path, Client(url).grade, protected=False)
    assert b"starter_shares" not in encode_version(version)


def test_words_of_another_warning_refuse_nothing(url, tmp_path):
    def grade_with_warning(assignment, submissions):
        return Client(url).grade(assignment.with_warnings("nobody earns every point"), submissions)

    made(tmp_path, **TASK, **{"Bank.java": HALF})
    _version, warnings = prepare_version(tmp_path, grade_with_warning, protected=False)
    assert "nobody earns every point" in warnings


def test_keys_of_assignment_yml_give_the_same_version_as_the_options(url, tmp_path):
    made(tmp_path, **TASK, **{"Bank.java": HALF, "a.csv": "1", "b.csv": "2", "c.csv": "3"})
    by_options, _ = prepare_version(tmp_path, Client(url).grade, shown=["a.csv", "b.csv"], protected=False)
    (tmp_path / "assignment.yml").write_text(
        "name: week1\nshow: [a.csv]\nunprotected: true\nkeep_files: true"
    )
    by_keys, _ = prepare_version(tmp_path, Client(url).grade, shown=["b.csv"])
    assert [file.name for file in by_keys.files] == ["Bank.java", "a.csv", "b.csv"]
    assert encode_version(by_keys) == encode_version(by_options)


def test_a_zip_file_gives_the_same_version_and_grade_as_its_folder(url, tmp_path):
    folder = made(tmp_path / "bank", **TASK, **{"Bank.java": HALF, "README.md": "# Bank"})
    archive = Path(shutil.make_archive(tmp_path / "bank", "zip", tmp_path, "bank"))
    client = Client(url)
    versions = [client.prepare_exercise(each, protected=False)[0] for each in (folder, archive)]
    assert encode_version(versions[0]) == encode_version(versions[1])
    submission = made(tmp_path / "ann", **{"Bank.java": FULL})
    (grade,) = client.grade(archive, [submission])
    assert grade.points == grade.points_max > 0


@pytest.mark.parametrize(
    "files",
    [
        {"1.in": "1" * 200_000, "1.out": "2" * 200_000},
        {**TASK, "words.txt": "a" * 400_000, "assignment.yml": "files: [words.txt]"},
        {**TASK, "lib/large.jar": "a" * 400_000},
        {"problem.yaml": "name: Sum", "data/secret/1.in": "1" * 400_000, "data/secret/1.ans": "2"},
    ],
    ids=["tests", "data", "jars", "package"],
)
def test_an_exercise_that_is_too_large_is_refused_before_any_upload(url, tmp_path, monkeypatch, files):
    paths = []
    send = Sender.send
    monkeypatch.setattr(Sender, "send", lambda self, call: paths.append(call.path) or send(self, call))
    client = Client(url)
    with pytest.raises(ConfigError, match=r"at least 400\d+ bytes .* at most 300000 .*request_bytes"):
        client.prepare_exercise(made(tmp_path, **files))
    assert paths == ["/v1/runtimes"]


def test_the_statements_files_count_towards_the_size(url, tmp_path):
    made(tmp_path, **TASK, **{"README.md": "[Notes](notes.pdf)", "notes.pdf": "a" * 400_000})
    with pytest.raises(ConfigError, match="at most 300000 are allowed"):
        Client(url).prepare_exercise(tmp_path, protected=False)


@pytest.mark.parametrize("command", [["publish", "--dry-run"], ["grade", "--check"]])
def test_a_command_says_that_it_starts_maven(url, tmp_path, monkeypatch, command):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("JAVACLUSTER_MAVEN", "false")
    task = made(tmp_path / "task", **TASK, **{"assignment.yml": "dependencies: ['t:a:1']"})
    result = CliRunner().invoke(main, [*command, "--gateway", url, str(task)])
    assert "resolving dependencies with Maven" in result.stderr
    assert ("checking the tests" in result.stderr) == (command[0] == "publish")
