"""Converts between the folder of a request, a zip file and a directory."""

from __future__ import annotations

import contextlib
import io
import os
import posixpath
import re
import zipfile
from collections.abc import Iterable, Sequence
from pathlib import Path

import attrs

from cluster.archives.member import ArchiveError, Member
from cluster.archives.zip_file import list_zip
from cluster.errors import ConfigError
from cluster.teaching.api.authoring import FOLDER_BYTES_MAX, Folder
from cluster.teaching.assignments.packages.files import list_files
from cluster.teaching.assignments.packages.formats import is_zipped_package
from cluster.teaching.assignments.zipped import is_left_out, unpack_assignment
from cluster.teaching.scoring.files.folders import check_folder, check_paths, check_size
from cluster.teaching.scoring.files.trees import ENTRIES_MAX, list_folder

_FILE_MODE = 0o100644 << 16
_FOLDER_MODE = 0o40755 << 16


def read_folder(path: Path) -> Folder:
    """Return the files of a directory, or those that `publish` finds in a zip file.

    Raises:
        ConfigError: it can't be read, exceeds a limit, or has a link or an invalid path.
    """
    try:
        if path.is_dir():
            return _read_members(path.resolve().name, list_folder(path, _locate))
        _check_members([each for each in list_zip(path, ENTRIES_MAX) if not _is_unused(each.name)])
        if is_zipped_package(path):
            files = list_files(path).values()
            return _read_members(path.stem, (attrs.evolve(each.member, name=each.path) for each in files))
    except ArchiveError as error:
        raise ConfigError(f"{path.name} can't be read: {error}") from error
    with unpack_assignment(path) as directory:
        if not directory.is_dir():
            raise ConfigError(f"{path.name} is neither a folder nor a zip file")
        return read_folder(directory)


def unpack_archive(name: str, data: bytes, directory: Path) -> Folder:
    """Return the folder in a zip file, which is written to an empty directory; see `read_folder`."""
    archive = Path(f"{name}.zip")
    check_folder(Folder(archive.name))
    with contextlib.chdir(directory):  # so no message names the directory
        archive.write_bytes(data)
        return read_folder(archive)


def _is_unused(path: str) -> bool:
    return any(map(is_left_out, re.split(r"[/\\]", path)))


def _locate(path: Path) -> Path | Member | None:
    if is_left_out(path.name):
        return None
    return Member("", is_link=True) if os.path.islink(path) else path


def _check_members(members: Sequence[Member]) -> None:
    """Refuse links, excess and invalid paths, before anything is decompressed."""
    check_size(sum(not each.is_folder for each in members), sum(each.size for each in members))
    for member in members:
        if member.is_link:
            raise ConfigError(f"{member.name} is a symbolic link: replace it by a copy")
    paths = ((posixpath.normpath("./" + each.name.replace("\\", "/")), each.is_folder) for each in members)
    check_paths(sorted({path + "/" * is_folder for path, is_folder in paths if path != "."}))


def _read_members(name: str, members: Iterable[Member]) -> Folder:
    listed = [each for each in members if each.name]
    _check_members(listed)
    contents = {}
    for member in listed:
        try:
            contents[member.name] = member.read(FOLDER_BYTES_MAX)
        except ArchiveError as error:
            raise ConfigError(f"{member.name} can't be read: {error}") from error
    folder = Folder.of(name, contents)
    check_folder(folder)
    return folder


def write_directory(folder: Folder, parent: Path) -> None:
    """Create a folder in an empty directory.

    Raises:
        ConfigError: see `check_folder`.
    """
    check_folder(folder)
    top = parent / folder.name
    top.mkdir()
    for path, content in folder.encode_files().items():
        if path.endswith("/"):
            (top / path).mkdir(parents=True, exist_ok=True)
        else:
            (top / path).parent.mkdir(parents=True, exist_ok=True)
            (top / path).write_bytes(content)


def pack_folder(folder: Folder) -> bytes:
    """Return a zip file with the folder at its top.

    Raises:
        ConfigError: see `check_folder`.
    """
    check_folder(folder)
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        for path, content in sorted(folder.encode_files().items()):
            entry = zipfile.ZipInfo(f"{folder.name}/{path}")
            entry.external_attr = _FOLDER_MODE if entry.is_dir() else _FILE_MODE
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    return packed.getvalue()
