"""Versions and rights of bubblewrap, and the arguments that follow from them."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.errors import EnvironmentFault, HostExhausted
from cluster.java.jdk.find import Jdk
from cluster.java.sandbox.bubblewrap import Bubblewrap, examine
from cluster.java.sandbox.memory_mounts import MEMORY_DIRECTORIES, bound, sized, table
from cluster.java.sandbox.mounts import mount_arguments
from cluster.limits import MIB
from tests.support.engine.bubblewrap import CONTAINED, OLD, stand_in

KIT = Jdk(Path("/opt/jdk"), "17", (Path("/lib/libc.so.6"),))


@pytest.mark.parametrize(
    ("version", "clears", "sizes"),
    [("0.4.1", False, False), ("0.6.1", True, False), ("0.7.0", True, True), ("0.12.0", True, True)],
)
def test_each_version_gets_the_options_that_it_knows(
    tmp_path: Path, version: str, clears: bool, sizes: bool
) -> None:
    found = examine(str(stand_in(tmp_path, {}, version)))
    assert (found.clears_environment, found.sets_sizes, found.may_name_host) == (clears, sizes, True)


def test_a_container_names_no_host(tmp_path: Path) -> None:
    found = examine(str(stand_in(tmp_path, CONTAINED)))
    assert not found.may_name_host
    argv = mount_arguments(found, KIT, None, sized(MIB), {}, hosts=8)
    assert "--hostname" not in argv
    assert argv[argv.index("--ro-bind-data") + 1 :][:2] == ["8", "/etc/hosts"]


def test_what_is_too_old_is_refused(tmp_path: Path) -> None:
    with pytest.raises(EnvironmentFault, match=r"0\.3\.3.*0\.4 or newer"):
        examine(str(stand_in(tmp_path, {}, "0.3.3")))


def test_a_host_in_need_is_tried_again(tmp_path: Path) -> None:
    """A failed trial must not decide for the life of the node (decision 9)."""
    lacks = {"--unshare-all": "bwrap: Creating new namespace failed: Resource temporarily unavailable"}
    with pytest.raises(HostExhausted):
        examine(str(stand_in(tmp_path, lacks)))


def test_an_old_one_binds_what_mount_has_limited() -> None:
    """No file system in memory may be without a limit, whatever bubblewrap there is."""
    argv = mount_arguments(Bubblewrap("bwrap", (0, 4, 1)), KIT, None, bound(1000, 1000), {})
    assert not OLD.keys() & set(argv)
    assert "--tmpfs" not in argv
    sources = {argv[at + 2]: argv[at + 1] for at, word in enumerate(argv) if word == "--bind"}
    assert set(sources) == set(MEMORY_DIRECTORIES)
    limits = {line.split()[1]: line.split()[3] for line in table(64 * MIB).decode().splitlines()}
    assert f"size={64 * MIB}," in limits[sources["/tmp"]]
    assert all("size=" in limits[source] for source in sources.values())


@pytest.mark.parametrize("place", ["/tmp/jdk", "/app/jdk"])
@pytest.mark.parametrize("root", [None, Path("/state/root")])
def test_a_jdk_is_seen_where_a_file_system_in_memory_lies_above_it(place: str, root: Path | None) -> None:
    kit = Jdk(Path(place), "17", (Path("/lib/libc.so.6"), Path("/tmp/env/libz.so.1")))
    argv = mount_arguments(Bubblewrap("bwrap"), kit, None, sized(MIB), {}, root)
    last = max(at for at, word in enumerate(argv) if word == "--tmpfs")
    assert argv.index(place) > last
    assert argv.index("/tmp/env/libz.so.1") > last
