"""A copy of the JDK for one node, so that a drill can damage it without harming the host's."""

from __future__ import annotations

import contextlib
import shutil
from collections.abc import Iterator
from pathlib import Path

from cluster.errors import StorageError
from cluster.java.jdk.find import find
from cluster.local import node_files
from cluster.local.cluster import LocalCluster

LIBJVM = "lib/server/libjvm.so"
"""Without it no JVM starts."""
TIME_ZONES = "lib/tzdb.dat"
"""Without it JVMs start, and only programs that use a time zone fail."""

_UNUSED = frozenset({"docs", "man", "legal", "src.zip"})


class PrivateJdk:
    """The JDK of one node, which has no file in common with any other."""

    def __init__(self, cluster: LocalCluster, node: int) -> None:
        """Copy the default JDK into the cluster's directory, and configure a stopped node to use it.

        Raises:
            EnvironmentFault: the host has no JDK.
            StorageError: the copy can't be written.
        """
        self._home = cluster.directory / "jdk"
        copy_jdk(find("").home, self._home)
        document = cluster.layout.document(node)
        # The artifacts of a temporary JDK do not belong in the user's cache.
        document["java"] |= {"home": str(self._home), "user_cache": False}
        node_files.write_config(cluster.config_file(node), document)

    @contextlib.contextmanager
    def remove_file(self, name: str) -> Iterator[None]:
        """Take a file out of the JDK during the block."""
        file = self._home / name
        aside = file.rename(self._home.with_name(file.name))
        try:
            yield
        finally:
            aside.rename(file)


def copy_jdk(home: Path, target: Path) -> None:
    """Copy a JDK with the contents of its links, so that no path in the copy leads to a file of the host."""

    def list_omitted(folder: str, names: list[str]) -> list[str]:
        return [name for name in names if name in _UNUSED or not Path(folder, name).exists()]

    try:
        shutil.copytree(home, target, ignore=list_omitted)
    except OSError as error:
        raise StorageError(f"can't copy the JDK in {home} to {target}: {error}") from error
