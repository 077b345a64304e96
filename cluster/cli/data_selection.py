"""Collects the data files that `javacluster run` adds, within its limits."""

from __future__ import annotations

import os
import re
import unicodedata
from collections.abc import Callable, Collection, Iterable, Mapping
from pathlib import Path, PurePosixPath

import msgspec

from cluster.api.schemas import DATA_NAME, EMPTY_FOLDER, FILE_NAME_CHARACTERS_MAX, SOURCE_ENDING
from cluster.cli.sources import FOLDER_FILES_MAX
from cluster.limits import MIB

FOUND_BYTES_MAX = 10 * MIB
"""Bytes of all data files up to which files are added. In base64, they fit a gateway's default request."""

CODE_ENDINGS = (SOURCE_ENDING, ".class")

_DATA_NAME = re.compile(DATA_NAME)


class FoundData(msgspec.Struct, frozen=True):
    """The files that a program names.

    Attributes:
        files: contents by path in the working directory.
        origins: the local file or the empty folder for each of these paths.
        withheld: named files and folders that exist, but are hidden, outside, declined, or beyond the limits.
        rewritable: the paths of the added files that the program may overwrite.
    """

    files: dict[str, bytes] = {}
    origins: dict[str, Path] = {}
    withheld: tuple[str, ...] = ()
    rewritable: frozenset[str] = frozenset()

    def withhold_all(self) -> FoundData:
        """Return what remains if none of the files can be sent."""
        local = (file.as_posix() for file in self.origins.values() if file.is_file())
        return FoundData(withheld=(*local, *self.withheld))


class Selection:
    """The files so far. A path is relative to a local root, and to the program's working directory.

    Args:
        taken: paths that other files of the program have.
        others: the local files behind its other data. They count towards the size, but only once.
        resource_folder: gets the files of other roots than the current folder. With `java`, a program
            finds them only on the class path.
    """

    def __init__(self, taken: Collection[str], others: Iterable[Path], resource_folder: str = "") -> None:
        self.files: dict[str, bytes] = {}
        self.origins: dict[str, Path] = {}
        self.withheld: dict[str, None] = {}
        self._resource_folder = resource_folder
        self._counted = set(map(os.path.abspath, others))
        self._room = FOUND_BYTES_MAX - sum(map(os.path.getsize, self._counted))
        self._paths: set[str] = set()
        self._folders: set[str] = set()
        for path in taken:
            self._reserve(path)

    def add(self, root: Path, paths: Iterable[str], confirm: Callable[[list[Path]], bool] = bool) -> bool:
        """Add all of these files or none: with a part of them, a wrong result could look right."""
        folder = "" if root == Path() else self._resource_folder
        free = [path for path in paths if self._is_free(path) and self._is_free(folder + path)]
        wanted = {folder + path: root / path for path in free}
        if not wanted:
            return True
        if len(self.files) + len(wanted) > FOLDER_FILES_MAX:
            return False
        if not all(is_sendable(folder + path) and is_visible(root, path) for path in free):
            return False
        new = set(map(os.path.abspath, wanted.values())) - self._counted
        try:
            size = sum(map(os.path.getsize, new))
            if size > max(self._room, 0) or not confirm(list(wanted.values())):
                return False
            self._store({path: file.read_bytes() for path, file in wanted.items()}, wanted)
        except OSError:
            return False
        self._room -= size
        self._counted |= new
        return True

    def withhold(self, root: Path, *paths: str) -> None:
        """Remember files or folders for a hint."""
        self.withheld |= {(root / path).as_posix(): None for path in paths if not path.endswith(CODE_ENDINGS)}

    def create_folder(self, folder: str) -> None:
        """Give the program a folder that exists here, even if none of its files is sent."""
        path = f"{folder}/{EMPTY_FOLDER}"
        is_needed = folder not in self._folders and folder not in self.withheld and self._is_free(path)
        is_allowed = is_sendable(path) and len(self.files) < FOLDER_FILES_MAX
        if is_needed and is_allowed and os.path.isdir(folder) and is_visible(Path(), folder):
            self._store({path: b""}, {path: Path(folder)})

    def _store(self, contents: Mapping[str, bytes], origins: Mapping[str, Path]) -> None:
        self.files |= contents
        self.origins |= origins
        for path in contents:
            self._reserve(path)

    def _is_free(self, path: str) -> bool:
        name = unicodedata.normalize("NFC", path)  # as the gateway compares names
        parents = map(str, PurePosixPath(name).parents)
        return name not in self._paths and name not in self._folders and self._paths.isdisjoint(parents)

    def _reserve(self, path: str) -> None:
        name = unicodedata.normalize("NFC", path)
        self._paths.add(name)
        self._folders.update(map(str, PurePosixPath(name).parents))


def is_sendable(name: str) -> bool:
    """Whether a data file can have this path in the program's working directory."""
    is_valid = len(name) <= FILE_NAME_CHARACTERS_MAX and _DATA_NAME.fullmatch(name) and name.isprintable()
    return bool(is_valid) and "\\" not in name and not name.endswith(CODE_ENDINGS)


def is_visible(root: Path, path: str) -> bool:
    """Whether a path is below a folder and not hidden, also once its links are followed."""
    top = Path(os.path.realpath(root))
    target = Path(os.path.realpath(root / path))
    if target == top or not target.is_relative_to(top):
        return False
    return not any(part.startswith(".") for part in (*Path(path).parts, *target.relative_to(top).parts))
