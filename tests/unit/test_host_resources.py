"""A process's CPUs and memory follow its affinity and its cgroups."""

import os

import pytest

from cluster import host_resources
from cluster.config import config_of
from cluster.local.cluster import Layout
from cluster.net.fd_limits import count_slots

V2 = "0::/slice/node\n"
V1 = "4:memory:/docker/a\n1:cpu,cpuacct:/docker/a\n0::/\n"


@pytest.fixture
def confine(tmp_path, monkeypatch):
    monkeypatch.setattr(os, "sched_getaffinity", lambda _pid: set(range(8)))
    monkeypatch.setattr(host_resources, "_CGROUPS", tmp_path)
    monkeypatch.setattr(host_resources, "_MEMBERSHIPS", tmp_path / "memberships")

    def write(memberships, files):
        for name, text in {"memberships": memberships, **files}.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)

    return write


@pytest.mark.parametrize(
    ("memberships", "files", "slots"),
    [
        ("", {}, 8),
        (V2, {"slice/node/cpu.max": "max 100000"}, 8),
        (V2, {"slice/node/cpu.max": "1600000 100000"}, 8),
        (V2, {"slice/node/cpu.max": "400000 100000", "slice/cpu.max": "250000 100000"}, 3),
        (V2, {"cpu.max": "1000 100000"}, 1),
        (V2, {"other/cpu.max": "100000 100000"}, 8),
        (V1, {"cpu/cpu.cfs_quota_us": "200000", "cpu/cpu.cfs_period_us": "100000"}, 2),
        (V1, {"cpu/a/cpu.cfs_quota_us": "300000", "cpu/a/cpu.cfs_period_us": "100000"}, 3),
        (V2, {"slice/node/cpu.max": "max 100000", "node/cpu.max": "100000 100000"}, 8),
        (V1, {"cpu/cpu.cfs_quota_us": "-1", "cpu/cpu.cfs_period_us": "100000"}, 8),
    ],
)
def test_default_slots_are_the_least_of_affinity_and_quotas(confine, memberships, files, slots):
    confine(memberships, files)
    assert count_slots(config_of(Layout().document(1))) == slots


def test_configured_slots_ignore_the_quota(confine):
    confine(V2, {"cpu.max": "100000 100000"})
    assert count_slots(config_of(Layout(settings={"work.slots": 5}).document(1))) == 5


@pytest.mark.parametrize(
    ("memberships", "file"), [(V2, "slice/memory.max"), (V1, "memory/docker/a/memory.limit_in_bytes")]
)
def test_usable_memory_is_the_limit_of_a_cgroup_or_most_of_the_hosts(confine, memberships, file):
    physical = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
    assert host_resources.measure_usable_memory() == pytest.approx(0.9 * physical)
    assert host_resources.measure_host_memory() == physical
    confine(memberships, {file: "4096\n"})
    assert host_resources.measure_usable_memory() == host_resources.measure_host_memory() == 4096
