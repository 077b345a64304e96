"""`javacluster new`."""

from pathlib import Path

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.scoring.templates import KINDS, read_template

EXAMPLES = Path(__file__).parents[4] / "examples"


def new(*arguments):
    return CliRunner().invoke(main, ["new", *map(str, arguments)])


@pytest.mark.parametrize("kind", KINDS)
def test_a_new_exercise_has_a_title_a_solution_a_hidden_test_and_a_time_limit(kind, tmp_path):
    folder = tmp_path / "course" / "week 1"
    result = new(kind, folder)
    assignment = read_assignment(folder)
    assert f"javacluster publish '{folder}' --practice" in result.output
    assert (folder / "README.md").read_text().startswith(f"# {assignment.title}\n")
    assert assignment.solution
    assert assignment.settings.hidden
    assert assignment.settings.limits.cpu_s
    assert not assignment.warnings
    assert not assignment.data


def test_nothing_is_written_if_a_file_would_be_replaced(tmp_path):
    (tmp_path / "assignment.yml").write_text("title: Mine\n")
    result = new("junit", tmp_path)
    assert result.exit_code == 78
    assert "already has assignment.yml" in result.output
    assert [path.read_text() for path in tmp_path.iterdir()] == ["title: Mine\n"]


def test_no_file_is_written_through_a_dangling_link(tmp_path):
    (tmp_path / "README.md").symlink_to(tmp_path / "elsewhere")
    assert new("junit", tmp_path).exit_code == 78
    assert not (tmp_path / "elsewhere").exists()


def test_a_file_in_the_place_of_a_folder_is_named(tmp_path):
    (tmp_path / "solution").touch()
    result = new("junit", tmp_path)
    assert result.exit_code == 69
    assert "solution" in result.output
    assert not (tmp_path / "README.md").exists()


def test_a_repeated_command_adds_only_missing_files(tmp_path):
    new("calls", tmp_path)
    assert "has these files already" in new("calls", tmp_path).output
    (tmp_path / "README.md").unlink()
    assert ": README.md\n" in new("calls", tmp_path).output
    assert (tmp_path / "README.md").read_bytes() == read_template("calls")["README.md"]


def test_the_examples_go_into_a_folder_of_that_name(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    assert new("examples").exit_code == 0
    for name in ("Hello.java", "shop/src/test/resources/order.csv"):
        assert (tmp_path / "examples" / name).read_bytes() == (EXAMPLES / name).read_bytes()
