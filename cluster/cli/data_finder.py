"""Finds the data files that a program may read, where `java` would look for them.

Files are below the current folder. Resources are also in the folder in which the sources' packages begin,
and in the folders beside `src` that people add to the class path in their IDE.
"""

from __future__ import annotations

import os
import posixpath
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path

from cluster.api.jars import JAR_ENDING
from cluster.api.schemas import FILE_NAME_CHARACTERS_MAX, FILES_MAX
from cluster.cli.data_selection import CODE_ENDINGS, FoundData, Selection, is_visible
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.file_api import RESOURCE_READERS
from cluster.source.path_texts import PathTexts, Pattern

ENTRIES_MAX = 10_000
"""Entries that are read in the search of one folder."""

_CURRENT = Path()
_RESOURCE_FOLDERS = ("res", "resources")
_MEDIA_ENDINGS = frozenset({".png", ".jpg", ".jpeg", ".gif", ".bmp", ".wav", ".au", ".aiff", ".mid"})
_FILE_CLASSES = frozenset(
    {"File", "FileInputStream", "FileOutputStream", "FileReader", "FileWriter", "RandomAccessFile"}
    | {"Files", "Path", "Paths", "PrintWriter", "PrintStream", "getResource", "getResourceAsStream"}
)
_CREATIONS = frozenset({"createDirectory", "createFile", "CREATE_NEW"})
"""The ways to create a file or a folder that throw an exception if it exists."""
_EXISTENCE_CHECKS = frozenset(
    {"exists", "notExists", "isDirectory", "isRegularFile", "deleteIfExists", "FileAlreadyExistsException"}
)


def uses_files(texts: Iterable[str]) -> bool:
    """Whether sources use one of the JDK's classes for files."""
    return any(not _FILE_CLASSES.isdisjoint(find_identifiers(text)) for text in texts)


def _asks_for_resources(texts: Iterable[str]) -> bool:
    return any(not RESOURCE_READERS.isdisjoint(find_identifiers(text)) for text in texts)


def list_class_path(sources: Mapping[Path, str]) -> list[Path]:
    """Return the local folders in which the sources' resources may be; none if they ask for no resource."""
    if not _asks_for_resources(sources.values()):
        return []
    return [_CURRENT, *_list_source_roots(sources), *_list_resource_roots(sources)]


def list_packages(sources: Iterable[str]) -> list[str]:
    """Return the folders on the class path from which the sources' relative resources start."""
    return sorted({"", *(read_declarations(text).folder for text in sources)})[:FILES_MAX]


def list_data(root: Path, path: str) -> list[str]:
    """Return a data file, or the visible ones below a folder, by their paths from a root."""
    return [entry for entry in _list_tree(root, path) or [path] if _is_data(root / entry)]


def add_named_resources(sources: Mapping[Path, str], given: Iterable[Path], selection: Selection) -> None:
    """Give the data on the command line its place on the class path too, if the program reads resources."""
    code = [Path(os.path.abspath(file)) for file in sources]
    named = [Path(os.path.abspath(path)) for path in given if path.suffix != JAR_ENDING]
    data = [path for path in named if not any(file.is_relative_to(path) for file in code)]
    roots = {Path(os.path.abspath(root)): root for root in list_class_path(sources)} if data else {}
    for path in data:
        if nearest := next((folder for folder in (path, *path.parents) if folder in roots), None):
            files = list_data(nearest, path.relative_to(nearest).as_posix())
            selection.add(roots[nearest], map(posixpath.normpath, files))


def find_data(
    sources: Mapping[Path, str],
    texts: PathTexts,
    selection: Selection,
    confirm: Callable[[list[Path]], bool] = bool,
    arguments: Sequence[str] = (),
) -> FoundData:
    """Return the files that a program's texts name.

    Args:
        confirm: decides on the files of a folder or a pattern, unless one of the `arguments` names it.
    """
    if not (texts.read or texts.written or texts.mentioned) or any(
        map(_needs_empty_folder, sources.values())
    ):
        return FoundData(selection.files, selection.origins)
    search = _Search(sources.values(), texts, selection, confirm, arguments)
    roots = [_CURRENT, *(_list_source_roots(sources) if texts.reads_resources else ())]
    search.add_all(roots)
    search.create_folders()
    # These folders come last, because they are a guess, and must displace nothing.
    guessed = _list_resource_roots(sources) if texts.reads_resources else []
    if guessed and _asks_for_resources(sources.values()):
        search.add_all(guessed)
    else:  # only a library could read them, and any word that it gets could name a private folder
        for root in guessed:
            search.add_files(root)
    written = {posixpath.basename(path) for path in _normalize(texts.written)}
    rewritable = frozenset(path for path in selection.files if posixpath.basename(path) in written)
    return FoundData(selection.files, selection.origins, tuple(selection.withheld), rewritable)


class _Search:
    """The steps of a search, with the most exact first, because a later one may meet the limits."""

    def __init__(
        self,
        sources: Collection[str],
        texts: PathTexts,
        selection: Selection,
        confirm: Callable[[list[Path]], bool],
        arguments: Sequence[str],
    ) -> None:
        self._texts = texts
        self._selection = selection
        self._confirm = confirm
        self._arguments = set(_normalize(arguments))
        self._paths = _normalize(texts.read)
        self._likely = set(_normalize(text for text in texts.read if text in texts.certain or "/" in text))
        self._uses_files = uses_files(sources)
        self._starts = list_packages(sources if texts.reads_resources else ())
        self._subfolders: list[str] = []
        self._computed: list[str] = []
        """The files that were found by a part of their path."""

    def add_all(self, roots: Sequence[Path]) -> None:
        """Perform each step in these folders."""
        for step in (self.add_files, self.add_matches, self.add_folders, self.add_media, self.add_mentioned):
            for root in roots:
                step(root)

    def add_files(self, root: Path) -> None:
        """Add the files whose path is one text, or a folder and a text."""
        for path in self._paths:
            if os.path.isfile(root / path) and not self._selection.add(root, [path]):
                self._selection.withhold(root, path)
        for folder in [*self._list_folders(root), *self._starts[1:]][:FILES_MAX]:
            for path in self._paths:
                if os.path.isfile(root / folder / path):
                    self._selection.add(root, [posixpath.normpath(posixpath.join(folder, path))])

    def add_matches(self, root: Path) -> None:
        """Add the files with computed names. A text such as `img/die` is the start of such a name."""
        patterns = [found for found in self._texts.patterns if found.start.strip("./")]
        patterns = [found for found in patterns if "." in found.end or "/" in found.start]
        complete = {found.start for found in patterns}
        starts = (text for text in self._texts.read if "/" in text.strip("./") and text not in complete)
        patterns += [Pattern(text, "") for text in starts if not posixpath.splitext(text.rstrip("."))[1]]
        for start, end in patterns[: 5 * FILES_MAX]:
            for package in self._starts:
                path = package + start.lstrip("/")
                is_folder = os.path.isdir(root / path) and start in self._texts.read
                if not (is_folder and (path.endswith("/") or not end)):
                    self._add_group(root, _match_files(root, Pattern(path, end if "." in end else "")))

    def add_folders(self, root: Path) -> None:
        """Add the folders that a text names. A large one is hardly meant by a word that is in doubt."""
        for folder in self._list_folders(root):
            entries = _list_tree(root, folder)
            files = [path for path in entries or () if _is_data(root / path)]
            is_unlikely = len(files) > FILES_MAX and folder in self._paths and folder not in self._likely
            confirm = bool if folder in self._arguments else self._confirm
            if entries is None or is_unlikely or not self._selection.add(root, files, confirm):
                self._selection.withhold(root, folder)
                continue
            self._computed += files
            if root == _CURRENT:
                self._subfolders += filter(os.path.isdir, [folder, *entries])

    def add_media(self, root: Path) -> None:
        """Add the images or sounds for `name + ".png"`: those that a text names, or else all."""
        endings = {end for start, end in self._texts.patterns if not start.strip("./")}
        for ending in sorted(ending for ending in endings if ending.lower() in _MEDIA_ENDINGS):
            files = [path for start in self._starts for path in _match_files(root, Pattern(start, ending))]
            names = {path + ending for path in self._paths}
            named = [path for path in files if posixpath.basename(path) in names]
            is_explained = named or any(path.endswith(ending) for path in self._computed)
            self._add_group(root, named if is_explained else files)

    def add_mentioned(self, root: Path) -> None:
        """Add the files whose names may reach the program from outside, as through its user."""
        for path in _normalize(self._texts.mentioned):
            for package in self._starts:
                if os.path.isfile(root / package / path):
                    self._selection.add(root, [package + path])

    def create_folders(self) -> None:
        """Create the folders in which the program may write, and those that are empty here too."""
        written = _normalize(self._texts.written)
        outer = list(filter(os.path.isdir, written))[:FILES_MAX]
        written += [posixpath.join(folder, path) for folder in outer for path in written]
        folders = {*self._subfolders, *written, *map(posixpath.dirname, (*written, *self._paths))}
        for folder in sorted(filter(os.path.isdir, folders), reverse=True):  # a subfolder creates its parents
            self._selection.create_folder(folder)

    def _list_folders(self, root: Path) -> list[str]:
        # A word such as "test" is rarely meant as a folder, unless the program works with files.
        words = [path for path in self._paths if self._uses_files or path in self._likely]
        paths = (package + path for package in self._starts for path in words if path != ".")
        return [path for path in paths if os.path.isdir(root / path) and is_visible(root, path)]

    def _add_group(self, root: Path, paths: Sequence[str]) -> None:
        self._computed += paths
        if not self._selection.add(root, paths, self._confirm if len(paths) > 1 else bool):
            self._selection.withhold(root, *paths)


def _normalize(texts: Iterable[str]) -> list[str]:
    """Return the relative paths among texts. A slash may begin a resource, or follow a computed folder."""
    names = (text.lstrip("/") for text in texts if len(text) <= FILE_NAME_CHARACTERS_MAX)
    return list(dict.fromkeys(posixpath.normpath(name) for name in names if name and name.isprintable()))


def find_source_root(file: Path, text: str) -> Path:
    """Return the absolute path of the folder in which a source's package begins."""
    package = read_declarations(text).folder
    folder = Path(os.path.abspath(file)).parent.as_posix()
    return Path(f"{folder}/".removesuffix(f"/{package}") or "/")


def _list_resource_roots(sources: Mapping[Path, str]) -> list[Path]:
    """Return the folders for resources beside the sources' `src`."""
    folders = []
    for root in (Path.cwd(), *_list_source_roots(sources)):
        if root.name == "src":
            names = [name for name in _RESOURCE_FOLDERS if is_visible(root.parent, name)]
            folders += [root.parent / name for name in names]
    return list(filter(os.path.isdir, folders))


def _list_source_roots(sources: Mapping[Path, str]) -> list[Path]:
    """Return the other folders of the class path. By its package, a source can claim any folder above it."""
    roots = set()
    for file, text in sources.items():
        root = find_source_root(file, text)
        if Path.cwd() in root.parents:
            roots.add(root.relative_to(Path.cwd()))
        elif root.name == "src" and root != Path.cwd():
            roots.add(root)
    return sorted(root for root in roots if root.is_absolute() or is_visible(_CURRENT, str(root)))


def _needs_empty_folder(text: str) -> bool:
    """Whether a source would fail if it got its own output of an earlier run."""
    if not any(name in text for name in _CREATIONS):
        return False
    names = find_identifiers(text)
    return "Files" in names and not _CREATIONS.isdisjoint(names) and _EXISTENCE_CHECKS.isdisjoint(names)


def _match_files(root: Path, pattern: Pattern) -> list[str]:
    """Return the files whose paths have this start and this end. Subfolders count if one has a slash."""
    folder, prefix = posixpath.split(pattern.start)
    is_deep = bool(prefix) and ("/" in pattern.end or bool(folder.strip(".")))
    paths = []
    with suppress(OSError, ValueError), os.scandir(root / folder) as entries:
        for entry in islice(entries, ENTRIES_MAX):
            if entry.name.startswith(prefix) and not entry.name.startswith("."):
                path = posixpath.normpath(posixpath.join(folder, entry.name))
                descends = is_deep and entry.is_dir(follow_symlinks=False)
                paths += (_list_tree(root, path) or []) if descends else [path]
    return sorted(path for path in paths if path.endswith(pattern.end) and _is_data(root / path))


def _list_tree(root: Path, folder: str) -> list[str] | None:
    """Return the visible entries below a folder; None if there are too many, or it is unreadable."""

    def walk() -> Iterator[str]:
        pending = [folder]
        while pending:
            parent = pending.pop()
            with os.scandir(root / parent) as entries:
                for entry in (entry for entry in entries if not entry.name.startswith(".")):
                    yield f"{parent}/{entry.name}"
                    if entry.is_dir(follow_symlinks=False):
                        pending.append(f"{parent}/{entry.name}")

    try:
        paths = sorted(islice(walk(), ENTRIES_MAX + 1))
    except OSError:
        return None
    return paths if len(paths) <= ENTRIES_MAX else None


def _is_data(file: Path) -> bool:
    return not file.name.endswith(CODE_ENDINGS) and os.path.isfile(file)
