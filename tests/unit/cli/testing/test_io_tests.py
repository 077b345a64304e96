"""The files of input/output tests in `javacluster test`."""

import base64

import pytest

from cluster.api.schemas import ReturnedFile, RunResult
from cluster.cli.testing.io_tests import (
    LoadedCase,
    find_cases,
    list_output_folders,
    load_batches,
    prepare_request,
    read_file_settings,
)
from cluster.projects.model import read_project
from cluster.teaching.scoring.model.assignment import Case
from cluster.teaching.scoring.model.settings import Settings
from cluster.wire.jobs import Verdict
from tests.support.grading_files import made

FILES = {"Kiln.java": "class Kiln { }", "1.in": "20", "1.out": "30", "2.in": "5", "2.plan.txt": "15"}


def load(tmp_path, settings):
    project = read_project(made(tmp_path / "task", **FILES, **{"assignment.yml": settings}))
    warnings = []
    used = read_file_settings(project.folder, warnings.append)
    return list(load_batches(project, find_cases(project, project.modules[0], used), used)), warnings


def test_a_request_has_the_input_files_and_no_output_of_an_earlier_run(tmp_path):
    (batch,), warnings = load(tmp_path, "input_file: argument\noutput_file: plan.txt")
    request = prepare_request(batch, {"Kiln.java": "", "plan.txt": "30"})
    assert request.files == {"Kiln.java": "", "1.in": "20", "2.in": "5"}
    assert request.return_files == ("plan.txt",)
    assert [test.args for test in request.tests] == [("1.in",), ("2.in",)]
    assert not warnings


def test_inputs_with_one_name_get_a_request_each(tmp_path):
    batches, warnings = load(tmp_path, "input_file: in.txt\noutput_file: plan.txt\npoints: 2")
    assert len(batches) == 2
    assert "ignored, except `dialogs`, `input_file` and `output_file`" in warnings[0]


@pytest.mark.parametrize(("content", "verdict"), [(b"30\n", "passed"), (b"31", "failed"), (None, "failed")])
def test_the_written_file_decides_the_verdict(tmp_path, content, verdict):
    (batch,), _warnings = load(tmp_path, "output_file: plan.txt")
    files = [ReturnedFile("plan.txt", 3, "text/plain", base64.b64encode(content).decode())] if content else []
    assert (
        batch[0].describe(RunResult(verdict=Verdict.OK, stdout="30", files=tuple(files))).verdict == verdict
    )


def test_invalid_settings_are_ignored_with_a_warning(tmp_path):
    warnings = []
    assert not read_file_settings(
        made(tmp_path, **{"assignment.yml": "colour: red"}), warnings.append
    ).outputs
    assert "colour" in warnings[0]


@pytest.mark.parametrize(("printed", "verdict"), [("30 °C\n", "passed"), ("31 °C\n", "failed")])
def test_an_expected_output_in_windows_1252_accepts_its_text(printed, verdict):
    loaded = LoadedCase(Case("1", expected="30 °C".encode("cp1252")))
    assert loaded.describe(RunResult(verdict=Verdict.WRONG_ANSWER, stdout=printed)).verdict == verdict


def test_a_program_gets_the_projects_output_folder_unless_it_creates_folders(tmp_path):
    (tmp_path / "reports").mkdir()
    settings = Settings(output_file=("reports/plan.txt", "logs/log.txt", "note.txt"))
    assert list_output_folders(tmp_path, settings, ["class Kiln { }"]) == {"reports/.javacluster-folder": b""}
    assert not list_output_folders(tmp_path, settings, ["Files.createDirectory(reports);"])
