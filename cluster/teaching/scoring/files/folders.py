"""The rules for a folder that is sent to a gateway: its size, and paths that stay inside it."""

from __future__ import annotations

import re
from collections.abc import Collection

from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.teaching.api.authoring import FOLDER_BYTES_MAX, FOLDER_FILES_MAX, PATH_MAX, Folder

DEPTH_MAX = 32
"""Parts of a path."""

_NAME_BYTES_MAX = 255
_FORBIDDEN = re.compile(r"[\x00-\x1f\x7f\\\ud800-\udfff]|\A[A-Za-z]:")


class FolderTooLarge(ConfigError):
    """A folder exceeds a limit of size."""


def check_folder(folder: Folder) -> None:
    """Raise `ConfigError` for a folder that is too large, or can't be written below a directory as it is."""
    paths = [*folder.files, *folder.files_base64]
    check_size(len(paths), 0)
    contents = folder.encode_files()
    check_size(len(paths), sum(map(len, contents.values())))
    if "/" in folder.name:
        raise ConfigError(f"the folder's name {folder.name!r} has a slash: rename it")
    check_paths([folder.name])
    check_paths(paths)
    for path, content in contents.items():
        if path.endswith("/") and content:
            raise ConfigError(f"{path!r} is the path of a folder, and has content: remove the last slash")


def check_size(count: int, size: int) -> None:
    """Raise FolderTooLarge if so many files with so many bytes exceed a limit."""
    remedy = "leave out build output and unused files, or use `javacluster publish` without keeping them"
    if count > FOLDER_FILES_MAX:
        raise FolderTooLarge(f"the folder has more than {FOLDER_FILES_MAX} files: {remedy}")
    if size > FOLDER_BYTES_MAX:
        raise FolderTooLarge(f"the folder has more than {FOLDER_BYTES_MAX // MIB} MiB: {remedy}")


def check_paths(paths: Collection[str]) -> None:
    """Raise ConfigError unless all paths are relative, normalised and distinct, and imply few folders."""
    files = set()
    folders: set[str] = set()
    for path in paths:
        parts = path.removesuffix("/").split("/")
        if reason := _explain_invalid(path, parts):
            raise ConfigError(f"the path {path[:200]!r} {reason}")
        if path in files:
            raise ConfigError(f"two files have the path {path!r}: remove one")
        files.add(path)
        folders.update(path[: slash.start()] for slash in re.finditer("/", path))
        if len(folders) > FOLDER_FILES_MAX:
            raise FolderTooLarge(
                f"the folder has more than {FOLDER_FILES_MAX} folders: leave out unused ones"
            )
    if both := files & folders:
        raise ConfigError(f"{min(both)!r} is both a file and a folder: rename one")


def _explain_invalid(path: str, parts: list[str]) -> str:
    if path.startswith("/") or ".." in parts:
        return "leaves the folder: move the file into it"
    if "" in parts or "." in parts or _FORBIDDEN.search(path):
        return "has an empty part, a drive, a backslash or a control character: rename it"
    is_too_long = len(path.encode()) > PATH_MAX or max(map(len, path.encode().split(b"/"))) > _NAME_BYTES_MAX
    if is_too_long or len(parts) > DEPTH_MAX:
        return f"has more than {PATH_MAX} bytes, {DEPTH_MAX} parts or {_NAME_BYTES_MAX} bytes in a part"
    return ""
