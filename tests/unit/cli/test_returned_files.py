"""`javacluster run --save-files` writes only inside its folder."""

import os

import pytest

from cluster.api.schemas import ProgramResult, ReturnedFile, RunResult
from cluster.cli.returned_files import save_files
from cluster.errors import EnvironmentFault
from cluster.wire.jobs import OmissionReason, OmittedFile, Verdict


def result_with(*names, omitted=()):
    files = tuple(ReturnedFile(name, 3, "text/plain", "bmV3") for name in names)
    run = RunResult(verdict=Verdict.OK, files=files, files_omitted=omitted)
    return ProgramResult(job="j", verdict=Verdict.OK, runs=(run,))


def test_files_are_saved_and_omissions_reported(tmp_path, capsys):
    omitted = (OmittedFile("big\x1b", OmissionReason.TOO_LARGE),)
    save_files(result_with("a/b.txt", omitted=omitted), tmp_path / "out")
    assert (tmp_path / "out/a/b.txt").read_text() == "new"
    assert "not saved: 'big\\x1b' is too large" in capsys.readouterr().err


@pytest.mark.parametrize("name", ["../x", "a/../../x", "ROOT/x", "..\\x", "C:x", "", "link/x", "link/new/x"])
def test_no_name_leads_out_of_the_folder(tmp_path, name):
    folder = tmp_path / "out"
    folder.mkdir()
    (folder / "link").symlink_to(tmp_path)
    with pytest.raises(EnvironmentFault, match="can't save"):
        save_files(result_with(name.replace("ROOT", str(tmp_path)), "fine"), folder)
    assert os.listdir(tmp_path) == ["out"]
    assert sorted(os.listdir(folder)) == ["fine", "link"]


@pytest.mark.parametrize("link", [os.symlink, os.link])
def test_an_existing_link_is_replaced_not_written_through(tmp_path, link):
    (tmp_path / "out").mkdir()
    (tmp_path / "precious").write_text("old")
    link(tmp_path / "precious", tmp_path / "out/x")
    save_files(result_with("x"), tmp_path / "out")
    assert ((tmp_path / "precious").read_text(), (tmp_path / "out/x").read_text()) == ("old", "new")
