"""Nodes that start as forks of one process; here each only prints what it is."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import EnvironmentFault
from cluster.local import forks
from cluster.local.forks import OUTPUT, forked
from cluster.local.processes import wait_until

NODES = r"""
import os, sys
from pathlib import Path
from cluster.local.forks import command_of, fork

file = fork([Path(name) for name in sys.argv[2::2]])
shown = Path("/proc/self/cmdline").read_text().rstrip("\0").split("\0")
alone = os.getpid() == os.getsid(0) and Path.cwd() == file.parent
print(file.name, shown == command_of(file), alone, sys.stdin.read() == "")
"""


@pytest.fixture
def files(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> list[Path]:
    """Provide the files of two nodes, whose process is a script."""
    monkeypatch.setattr(forks, "NODES", ("-c", NODES))
    files = [tmp_path / name / f"{name}.yml" for name in ("one", "two")]
    for file in files:
        file.parent.mkdir()
    return files


def test_each_fork_runs_by_itself_once_it_is_recorded(files: list[Path]) -> None:
    outputs = [file.with_name(OUTPUT) for file in files]
    with forked(files) as processes:
        assert len({process.pid for process in processes}) == 2
        assert all(process.alive() for process in processes)
        assert [output.read_text() for output in outputs] == ["", ""]
    assert wait_until(lambda: not any(process.alive() for process in processes), 30)
    assert [output.read_text() for output in outputs] == [
        "one.yml True True True\n",
        "two.yml True True True\n",
    ]


def test_modules_of_the_users_directory_are_not_taken_for_ours(
    files: list[Path], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "cluster.py").write_text("raise SystemExit('not ours')")
    monkeypatch.chdir(tmp_path)
    with forked(files) as processes:
        assert len(processes) == 2


def test_forks_that_were_not_recorded_end_without_a_trace(files: list[Path]) -> None:
    with pytest.raises(KeyboardInterrupt), forked(files) as processes:
        raise KeyboardInterrupt
    assert wait_until(lambda: not any(process.alive() for process in processes), 30)
    assert [file.with_name(OUTPUT).read_text() for file in files] == ["", ""]


def test_a_starter_that_fails_is_reported_with_the_file_that_says_why(
    files: list[Path], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(forks, "NODES", ("-c", "raise SystemExit('no such module')"))
    with pytest.raises(EnvironmentFault, match=str(files[0].with_name(OUTPUT))), forked(files):
        pass
    assert files[0].with_name(OUTPUT).read_text() == "no such module\n"


def test_a_full_disk_is_named_and_no_node_begins(files: list[Path]) -> None:
    with pytest.raises(EnvironmentFault, match="the nodes: No space left"), forked(files) as nodes:
        Path("/dev/full").write_text("its process id")
    assert wait_until(lambda: not any(node.alive() for node in nodes), 30)
    assert [file.with_name(OUTPUT).read_text() for file in files] == ["", ""]


def test_a_starter_that_can_not_run_is_told_in_one_line(tmp_path: Path) -> None:
    gone = tmp_path / "gone" / "node.yml"
    with pytest.raises(EnvironmentFault, match="the nodes: No such file"), forked([gone]):
        pass
