"""Unpacks an assignment that is a zip file. Build files, Checkstyle and attachments are read from disk."""

from __future__ import annotations

import os
import posixpath
import tempfile
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path, PurePosixPath

from cluster.archives.member import ArchiveError, Member
from cluster.archives.zip_file import list_zip
from cluster.errors import ConfigError, EnvironmentFault
from cluster.limits import MIB
from cluster.teaching.assignments.packages.files import resolve_links
from cluster.teaching.assignments.packages.formats import is_zipped_package
from cluster.teaching.scoring.files.trees import ENTRIES_MAX, is_archive
from cluster.teaching.scoring.model.files import File

UNPACKED_MAX = 1024 * MIB
"""Bytes of all files."""

_LEFT_OUT = frozenset({"__macosx", ".ds_store", "thumbs.db", "desktop.ini", ".git", ".venv", "node_modules"})
"""Names, in lower case, that no reader opens. Other hidden files matter, such as `.classpath`."""


@contextmanager
def unpack_assignment(path: Path) -> Iterator[Path]:
    """Yield a temporary folder with the name and the files of a zipped assignment; any other path as it is.

    A `ConfigError` that passes through names the zip file in place of that folder.

    Raises:
        ConfigError: the zip file can't be read, or exceeds a limit.
    """
    if not (is_archive(path.name) and path.is_file()) or is_zipped_package(path):
        yield path
        return
    members = _remove_top_folders(_list_members(path))
    with tempfile.TemporaryDirectory(prefix="javacluster-", ignore_cleanup_errors=True) as directory:
        folder = Path(directory).resolve() / (path.stem if path.stem.strip(". ") else "assignment")
        try:
            _write_files(members, folder)
            yield folder
        except ConfigError as error:
            error.problems = tuple(name_origin(error.problems, folder, path))
            error.args = ("\n".join(error.problems),)
            raise


def name_origin(messages: Iterable[str], unpacked: Path, origin: Path) -> list[str]:
    """Replace the result of `unpack_assignment` in messages by its argument."""
    return [message.replace(str(unpacked), str(origin)) for message in messages]


def is_left_out(name: str) -> bool:
    """Whether no reader opens a file or a folder with this name."""
    return name.lower() in _LEFT_OUT or name.startswith("._")


def _list_members(path: Path) -> dict[str, Member]:
    """Return the files and folders by their paths."""
    try:
        listed = list_zip(path, ENTRIES_MAX)
    except ArchiveError as error:
        raise ConfigError(f"{path}: cannot be read: {error}") from error
    members: dict[str, Member] = {}
    for member in listed:
        parts = [part for part in member.name.replace("\\", "/").split("/") if part not in {"", "."}]
        if not parts or any(map(is_left_out, parts)):
            continue
        name = "/".join(parts)
        if ".." in parts:
            raise ConfigError(f"{path}: {name} is outside the assignment: zip a folder that has all files")
        if name in members and not (member.is_folder and members[name].is_folder):
            raise ConfigError(f"{path}: has {name} twice: make the zip file again")
        members[name] = member
    return members


def _remove_top_folders(members: dict[str, Member]) -> dict[str, Member]:
    """Remove the folders that enclose all files. `src` is part of a project's layout."""
    parents = {posixpath.dirname(name) for name, member in members.items() if not member.is_folder}
    shared = PurePosixPath(posixpath.commonpath([*parents] or [""])).parts
    prefix = "".join(f"{part}/" for part in shared[: [*shared, "src"].index("src")])
    return {name.removeprefix(prefix): each for name, each in members.items() if name.startswith(prefix)}


def _write_files(members: Mapping[str, Member], folder: Path) -> None:
    files: list[File] = []
    size = 0
    for file in resolve_links({name: each for name, each in members.items() if not each.is_folder}):
        files.append(file)
        size += file.size
        if size > UNPACKED_MAX or len(files) > ENTRIES_MAX:
            raise ConfigError(
                f"{folder}: has more than {UNPACKED_MAX // MIB} MiB or {ENTRIES_MAX} files: "
                "unpack it, and pass the folder"
            )
    try:
        folder.mkdir()
        for name in (name for name, each in members.items() if each.is_folder):
            _locate(name, folder).mkdir(parents=True, exist_ok=True)
        for file in files:
            target = _locate(file.path, folder)
            target.parent.mkdir(parents=True, exist_ok=True)
            with target.open("xb") as stream:
                stream.writelines(file.stream())
    except (FileExistsError, NotADirectoryError) as error:
        raise ConfigError(f"{error.filename}: another file has the same name: rename one") from error
    except OSError as error:
        raise EnvironmentFault(f"{error.filename or folder}: cannot be unpacked: {error.strerror}") from error


def _locate(name: str, folder: Path) -> Path:
    target = Path(os.path.abspath(folder / name))
    if not target.is_relative_to(folder):  # on Windows, a name may start with a drive
        raise ConfigError(f"{folder}: {name} is outside the assignment: zip a folder that has all files")
    return target
