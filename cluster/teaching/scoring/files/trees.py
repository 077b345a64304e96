"""File trees in folders and archives, which may be nested.

Nothing is extracted to disk. Files are read lazily, up to a size limit.
"""

from __future__ import annotations

import os
import re
from bisect import bisect_left
from collections.abc import Callable, Collection, Iterator, Sequence
from pathlib import Path, PurePosixPath

import attrs

from cluster.archives.member import ArchiveError, Member, limit_path
from cluster.archives.zip_file import list_zip
from cluster.limits import MIB
from cluster.projects.data_files import ARCHIVES
from cluster.projects.layout import BUILD_FOLDERS, LIBRARY_FOLDERS
from cluster.source.java_text import is_source
from cluster.teaching.scoring.files.tar_file import list_tar
from cluster.teaching.scoring.model.files import Entry, Tree, Unreadable
from cluster.teaching.scoring.model.paths import composed

ENTRIES_MAX = 200_000
"""Files of one folder or archive."""

INNER_MAX = 64 * MIB
"""Bytes of an archive inside another one."""

ARCHIVES_BYTES_MAX = 256 * MIB
"""Bytes of the archives that are in memory together: those of one submission, or an export as a tar file."""

_TAR = re.compile(r"\.(?:t[gx]z|tbz2?|tar(?:(?:-\d+| ?\(\d+\))?\.(?:gz|bz2|xz))?)\Z", re.IGNORECASE)
"""Canvas and browsers number a second upload or download as in `bank.tar-1.gz`."""

_METADATA = frozenset(
    {"__macosx", "thumbs.db", "desktop.ini", "$recycle.bin", "node_modules", "package.bluej"}
)
"""Metadata of operating systems and tools, in lower case."""

_GENERATED_SUFFIXES = (".class", ".ctxt", ".iml", "~")
"""Suffixes of files that compilers and IDEs generate."""


def tree_of(path: Path, apart: Collection[Path] = (), *, links: bool = False) -> Tree:
    """List the files of a folder or of an archive, without generated files.

    Args:
        apart: files and folders that are no part of it, wherever they lie.
        links: symbolic links to files count, too. Those of a student, in an unpacked archive or a repository,
            might lead to files of the teacher's.

    Raises:
        Unreadable: there are too many, or it can't be read.
    """
    return without_generated(whole_tree_of(path, apart, links=links))


def whole_tree_of(path: Path, apart: Collection[Path] = (), *, links: bool = False) -> Tree:
    """Like `tree_of`, with generated files and empty folders, whose names end in a slash."""
    if not path.is_dir():
        return _list_archive(path, str(path))
    excluded = {each.resolve() for each in apart}

    def locate(found: Path) -> Path | None:
        is_refused_link = os.path.islink(found) and not (links and os.path.isfile(found))
        return None if found in excluded or not _is_visible(found.name) or is_refused_link else found

    try:
        return [Entry(composed(member.name), member) for member in list_folder(path, locate)]
    except ArchiveError as error:
        raise Unreadable(f"{path}: {error}") from error


def list_folder(top: Path, locate: Callable[[Path], Path | Member | None]) -> Iterator[Member]:
    """Yield the files and the empty folders below a folder, within the limits of an archive.

    Args:
        locate: the caller's rules for hidden files and symbolic links. It returns the path that stands for
            one that was found, a member to take its place, or None to skip it.

    Raises:
        ArchiveError: there are too many files.
    """
    files = folders = 0
    todo: list[tuple[str, Path, frozenset[Path]]] = [("", top.resolve(), frozenset())]
    while todo:
        prefix, folder, followed = todo.pop()
        try:
            paths = [folder / name for name in sorted(os.listdir(folder))]
        except OSError as error:
            if not prefix:
                raise ArchiveError(error.strerror) from error
            yield Member(prefix[:-1], is_cut=True, fault=error.strerror or "")
            continue
        members = []
        inner = []
        for path in paths:
            if path in followed or (target := locate(path)) is None:  # a cycle ends at its link
                continue
            name, fault = limit_path(prefix + path.name)
            if fault:
                members.append(Member(name, is_cut=True, fault=fault))
            elif isinstance(target, Member):
                members.append(attrs.evolve(target, name=name))
            elif os.path.isdir(target):
                inner.append((f"{name}/", target, followed if target == path else followed | {path}))
            elif os.path.isfile(target):
                members.append(_describe_file(target, name))
        files += len(members)
        folders += len(inner)
        if max(files, folders) > ENTRIES_MAX:
            raise ArchiveError(f"it has more than {ENTRIES_MAX} files or folders")
        yield from members if members or inner or not prefix else [Member(prefix)]
        todo += reversed(inner)


def _describe_file(path: Path, name: str) -> Member:
    status = path.stat()
    return Member(name, status.st_size, lambda: path.open("rb"), status.st_mtime)


def entry_of(path: Path, name: str = "") -> Entry:
    """Return a single file, or raise `Unreadable`."""
    try:
        return Entry(composed(name or path.name), _describe_file(path, path.name))
    except OSError as error:
        raise Unreadable(f"{path}: {error.strerror}") from error


def inside(archive: Entry) -> Tree:
    """List the members of an archive that lies in a folder or in another archive; names begin with its own.

    If people wrote none of them, those that a compiler wrote are listed.

    Raises:
        Unreadable: it is too large, or it can't be read.
    """
    members = list_members(archive)
    folder = strip_archive_ending(archive.name)
    return [
        attrs.evolve(member, name=f"{folder}/{member.name}", archive=archive.archive or archive.member)
        for member in without_generated(members) or files_of(members)
    ]


def list_members(archive: Entry) -> Tree:
    """List all members of an archive, also the generated ones. Raises `Unreadable` as `inside` does."""
    if not archive.size:
        raise Unreadable(f"{archive.name} is empty: the upload may have failed")
    return _list_archive(archive.read(INNER_MAX), archive.name)


def is_own_jar(file: Entry) -> bool:
    """Whether a file is a jar that may be unpacked, and lies among neither libraries nor a build's output."""
    *folders, name = file.name.lower().split("/")
    return name.endswith(".jar") and not (file.is_sealed or {*folders} & (LIBRARY_FOLDERS | BUILD_FOLDERS))


def list_jar_sources(file: Entry) -> set[str]:
    """Return the file names of the sources in a file that `is_own_jar`. It raises as `inside` does."""
    return list_source_names(inside(file)) if is_own_jar(file) else set()


def list_source_names(files: Tree) -> set[str]:
    """Return the names of the sources, without their folders."""
    return {file.name.rpartition("/")[2] for file in files if is_source(file.name)}


def strip_archive_ending(name: str) -> str:
    """Return the name of any archive or jar without its ending, and any other name as it is."""
    if tar := _TAR.search(name):
        return name[: tar.start()]
    return (
        name.rpartition(".")[0].removesuffix(".tar") if name.lower().endswith((*ARCHIVES, ".jar")) else name
    )


def is_archive(name: str) -> bool:
    """Tell whether a file is a zip file or a tar file, by its name."""
    return name.lower().endswith(".zip") or bool(_TAR.search(name))


def is_other_archive(name: str) -> bool:
    """Tell whether a file is an archive of a kind that can't be read, such as `a.tar.zst` or `a.zip.001`."""
    endings = PurePosixPath(name.lower()).suffixes[-2:]
    return not ({*endings}.isdisjoint(ARCHIVES) or is_archive(name) or is_source(name))


def without_generated(tree: Tree) -> Tree:
    """Drop generated files and empty folders."""
    return [file for file in tree if not file.name.lower().endswith((*_GENERATED_SUFFIXES, "/"))]


def group_by_top(tree: Tree) -> dict[str, list[Entry]]:
    """Group files by the first part of their names."""
    top: dict[str, list[Entry]] = {}
    for file in tree:
        top.setdefault(file.name.partition("/")[0], []).append(file)
    return top


def files_of(tree: Tree) -> Tree:
    """Drop empty folders."""
    return [file for file in tree if not file.name.endswith("/")]


def _is_visible(name: str) -> bool:
    """Whether a path is neither hidden nor system metadata."""
    return not any(part.startswith((".", "~$")) or part in _METADATA for part in name.lower().split("/"))


def _list_archive(source: bytes | Path, label: str) -> Tree:
    """List the visible files of an archive, and its empty folders."""
    kind = "tar" if _TAR.search(label) else "zip"
    size_max = ARCHIVES_BYTES_MAX if isinstance(source, Path) else INNER_MAX
    try:
        members = list_tar(source, ENTRIES_MAX, size_max) if kind == "tar" else list_zip(source, ENTRIES_MAX)
    except ArchiveError as error:
        raise Unreadable(f"{label}: this {kind} file can't be read: {error}") from error
    entries = (Entry(_sanitize(composed(member.name)), member) for member in members)
    visible = [entry for entry in entries if entry.name and _is_visible(entry.name)]
    files = [entry for entry in visible if not entry.member.is_folder]
    names = sorted(file.name for file in files)
    folders = (f"{entry.name}/" for entry in visible if entry.member.is_folder)
    return [*files, *(Entry(name, Member(name)) for name in folders if not has_prefix(names, name))]


def has_prefix(texts: Sequence[str], prefix: str) -> bool:
    """Whether one of these sorted texts begins with a prefix."""
    at = bisect_left(texts, prefix)
    return at < len(texts) and texts[at].startswith(prefix)


def _sanitize(name: str) -> str:
    """Return a member's path, without components that could leave the archive."""
    return "/".join(part for part in name.replace("\\", "/").split("/") if part not in {"", ".", ".."})
