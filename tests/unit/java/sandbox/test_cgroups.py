"""Control groups: finding and dividing the node's own, and the limits and usage of a JVM's."""

from __future__ import annotations

import os
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from twisted.internet.defer import Deferred, fail, succeed

from cluster.java.sandbox import cgroups
from cluster.java.sandbox.cgroups import (
    JVMS,
    LEAF,
    OPTIONAL,
    Bounds,
    Cgroup,
    CgroupUsage,
    Subtree,
    divide,
    limits_of,
    locate,
    obstacle,
    usage_of,
)
from cluster.java.vm.flags import compiler_kernel_limits, program_kernel_limits, resident_limit
from cluster.limits import MIB, Limits

V1 = "36 24 0:30 / /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory"
WHOLE = "30 24 0:26 / /sys/fs/cgroup ro,nosuid - cgroup2 cgroup2 rw,nsdelegate"
PART = "99 30 0:26 /system.slice/j.service /sys/fs/cgroup/system.slice/j.service rw - cgroup2 cgroup2 rw"
HYBRID = "31 24 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw"


@pytest.mark.parametrize(
    ("own", "mounts", "expected"),
    [
        ("0::/system.slice/j.service\n", [WHOLE], "/sys/fs/cgroup/system.slice/j.service"),
        ("0::/system.slice/j.service\n", [PART, WHOLE], "/sys/fs/cgroup/system.slice/j.service"),
        ("0::/system.slice/j.service/node\n", [WHOLE, PART], "/sys/fs/cgroup/system.slice/j.service/node"),
        ("4:memory:/a\n0::/\n", [V1, HYBRID], "/sys/fs/cgroup/unified"),
        ("4:memory:/a\n", [V1], None),
        ("0::/x\n", [V1], None),
        ("", [WHOLE], None),
    ],
)
def test_the_nodes_own_group_is_found_where_it_is_mounted_closest(
    own: str, mounts: list[str], expected: str | None
) -> None:
    found = locate(own, "\n".join(mounts))
    assert found == (None if expected is None else Path(expected))


@pytest.mark.parametrize(
    ("controllers", "members", "words"),
    [
        ("cpuset cpu io memory pids", "7", ""),
        ("cpu memory pids", "", ""),
        ("memory pids", "7", "no cpu controller"),
        ("", "7", "no cpu, memory, pids controller"),
        ("cpu memory pids", "7 8 9", "2 other processes"),
    ],
)
def test_a_group_is_divided_only_if_it_is_the_nodes_alone(controllers: str, members: str, words: str) -> None:
    found = obstacle(controllers, members, 7)
    assert found == words or (words and words in found and "Delegate" in found)


def test_a_cgroup_bounds_memory_without_swap_threads_and_processor_time() -> None:
    assert limits_of(Bounds(100 * MIB, 80, 1.5)) == {
        "memory.max": str(100 * MIB),
        "memory.swap.max": "0",
        "memory.oom.group": "1",
        "pids.max": "80",
        "cpu.max": "150000 100000",
    }
    assert limits_of(Bounds(1, 1))["cpu.max"] == "max 100000"


def test_a_program_may_use_all_that_it_was_promised_at_once() -> None:
    """The cgroup's memory limit includes the memory file systems, which the cgroup counts as memory.

    It also includes all the resident memory that the watchdog allows.
    """
    limits = Limits(memory_bytes=256 * MIB, tmp_bytes=64 * MIB, processes=64)
    kernel_limits = program_kernel_limits(limits)
    assert kernel_limits.cgroup.memory_bytes >= resident_limit(limits) + 64 * MIB
    assert kernel_limits.cgroup.processes == 64 + 24
    assert kernel_limits.cgroup.processors == 1
    assert not {"data", "nproc"} & set(kernel_limits.rlimits)
    assert compiler_kernel_limits(512 * MIB).cgroup.processors == 0


def test_the_kernels_counts_become_its_usage() -> None:
    events = "low 0\nhigh 0\nmax 31\noom 2\noom_kill 1\noom_group_kill 1\n"
    stat = "usage_usec 1500000\nuser_usec 1\nsystem_usec 2\n"
    assert usage_of(events, "max 3\n", stat, "4096\n") == CgroupUsage(1, 3, 4096, 1.5)
    assert usage_of("", "", "", "") == CgroupUsage()


@pytest.mark.exhaustive
@given(st.lists(st.text(), min_size=4, max_size=4))
def test_no_text_is_too_strange_to_be_read(texts: list[str]) -> None:
    assert usage_of(*texts).out_of_memory >= 0


def _at_once(work: Callable[..., Any], *args: object) -> Deferred[Any]:
    try:
        return succeed(work(*args))
    except OSError as error:
        return fail(error)


@pytest.fixture
def group(tmp_path: Path) -> Path:
    """Imitate a delegated cgroup with ordinary files: no kernel reacts to what is written."""
    _files(tmp_path, "cgroup.procs", "cgroup.subtree_control", "cgroup.controllers")
    (tmp_path / "cgroup.controllers").write_text("cpu memory pids\n")
    (tmp_path / "cgroup.procs").write_text(f"{os.getpid()}\n")
    for name in (LEAF, JVMS):
        _files(tmp_path / name, "cgroup.procs", "cgroup.subtree_control", "cpu.weight")
    return tmp_path


def _files(directory: Path, *names: str) -> None:
    directory.mkdir(exist_ok=True)
    for name in names:
        (directory / name).write_text("")


def test_the_node_moves_into_a_leaf_and_outweighs_its_jvms(group: Path) -> None:
    """The kernel allows no processes in a divided cgroup itself; programs get a lower priority (W12)."""
    assert divide(group, os.getpid()) == ""
    assert (group / LEAF / "cgroup.procs").read_text() == str(os.getpid())
    for divided in (group, group / JVMS):
        assert (divided / "cgroup.subtree_control").read_text() == "+cpu +memory +pids"
    weights = [int((group / name / "cpu.weight").read_text()) for name in (LEAF, JVMS)]
    assert weights[0] > weights[1]


def test_a_group_that_can_not_be_divided_keeps_its_process_and_says_why(group: Path) -> None:
    (group / JVMS / "cpu.weight").unlink()
    (group / "cgroup.procs").write_text("")
    assert "cpu.weight" in divide(group, os.getpid())
    assert (group / "cgroup.procs").read_text() == str(os.getpid())


def test_a_group_shared_with_others_is_left_alone(group: Path) -> None:
    (group / LEAF / "cgroup.procs").write_text("1\n")
    assert "1 other processes" in divide(group, os.getpid())
    assert (group / "cgroup.subtree_control").read_text() == ""


def test_a_cgroup_that_can_not_be_made_is_an_error_and_nothing_is_left(tmp_path: Path) -> None:
    """On an ordinary file system, a new directory has no control files, so the cgroup can't be set up."""
    (tmp_path / JVMS).mkdir()
    subtree = Subtree(tmp_path, _at_once)
    cgroup = subtree.cgroup("run", Bounds(1, 1))
    errors: list[object] = []
    cgroup.admit(7).addErrback(lambda failure: errors.append(failure.type))
    assert errors == [FileNotFoundError]
    subtree.give_up(cgroup)
    assert list((tmp_path / JVMS).iterdir()) == []


@pytest.mark.parametrize("missing", sorted(limits_of(Bounds(1, 1))))
def test_a_kernel_without_swap_has_cgroups_and_one_without_a_bound_that_is_needed_has_none(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, missing: str
) -> None:
    """A JVM is admitted only if its memory, threads and processor time are limited."""
    written, errors = list[str](), list[object]()

    def write(path: Path, _value: str) -> None:
        if path.name == missing:
            raise FileNotFoundError(path)
        written.append(path.name)

    monkeypatch.setattr(cgroups, "_write", write)
    (tmp_path / JVMS).mkdir()
    Subtree(tmp_path, _at_once).cgroup("run", Bounds(1, 1)).admit(7).addErrback(errors.append)
    assert ("cgroup.procs" in written, errors == []) == (missing in OPTIONAL, missing in OPTIONAL)


def test_a_cgroup_that_was_never_made_counts_nothing_and_is_gone_at_once(tmp_path: Path) -> None:
    subtree = Subtree(tmp_path, _at_once)
    cgroup = subtree.cgroup("run", Bounds(1, 1))
    assert (cgroup.usage(), cgroup.cpu_s()) == (CgroupUsage(), 0.0)
    subtree.give_up(cgroup)
    assert subtree.settled().called


def test_every_cgroup_has_a_name_of_its_own(tmp_path: Path) -> None:
    subtree = Subtree(tmp_path, _at_once)
    found: list[Cgroup] = [subtree.cgroup("run", Bounds(1, 1)) for _ in range(3)]
    assert len({cgroup.path for cgroup in found}) == 3
