"""Chooses the files that `submit` sends: those that `grade` would use, as far as a submission has room."""

from __future__ import annotations

import hashlib
from collections.abc import Collection, Iterable, Mapping
from pathlib import Path

import msgspec

from cluster.cli.announcements import describe_largest, select_named
from cluster.errors import JobError
from cluster.formatting import abbreviate, format_size
from cluster.projects.model import Project, find_project_folder, read_project
from cluster.source.java_text import DESCRIPTORS, ENDING
from cluster.teaching.api.exercises import SUBMISSION_BYTES_MAX, SUBMISSION_FILES_MAX, TEXT_MAX, StudentView
from cluster.teaching.cli.printing import print_warnings
from cluster.text_files import decode_source

UNNAMED_BYTES_MAX = SUBMISSION_BYTES_MAX // 4
"""Bytes of the data files that neither a source nor the exercise names. They count towards the student's
quota with each attempt, and most of them are not needed."""

_SETTINGS = (".yml", ".yaml", ".ini")
"""Documents that a test may give to the program."""

_JSON_BYTES = 100
"""Bytes of a request besides its files."""


class Selection(msgspec.Struct, frozen=True):
    """An exercise's rules for the files to send. The default suits an exercise that can't be read.

    Attributes:
        originals: a digest of each locked file by its path; empty for a binary one. Copies are not sent.
        editable: the paths of the other files that the exercise hands out.
        tests: the student's own tests are graded.
    """

    originals: dict[str, str] = {}
    editable: frozenset[str] = frozenset()
    tests: bool = True

    @classmethod
    def of(cls, view: StudentView) -> Selection:
        locked = (file for file in view.files if file.locked)
        originals = {file.name: "" if file.text is None else _digest(file.text) for file in locked}
        return cls(
            originals, frozenset(file.name for file in view.files if not file.locked), view.grades_tests
        )

    def find_original(self, name: str) -> str | None:
        """Return the digest of a locked file, which a project may keep in a folder such as `src`."""
        parts = name.split("/")
        endings = ("/".join(parts[at:]) for at in range(len(parts)))
        return next((self.originals[each] for each in endings if each in self.originals), None)


def _digest(text: str) -> str:
    """An editor may change the line endings of a file that the student has only looked at."""
    return hashlib.sha256(text.replace("\r\n", "\n").encode(errors="replace")).hexdigest()


def read_files(path: Path, selection: Selection) -> dict[str, bytes]:
    """Return the files to submit, by their paths in the project, and warn of work that is left out.

    Raises:
        JobError: there is no source, or the sources and resources are too many or too large.
    """
    if not path.is_dir() and path.suffix != ENDING:
        from cluster.teaching.cli.exercises.archives import extract, is_archive  # slow to import

        if is_archive(path):
            with extract(path) as folder:
                return read_files(folder, selection)
    project = read_project(find_project_folder(path) or path) if path.is_dir() else None
    found = _list_needed(project, selection) if project else {path.name: path}
    if not any(name.endswith(ENDING) for name in found):
        raise JobError(f"{path}: there is no Java source: name the folder of your project")
    _check_size(path, found.values())
    files = {name: file.read_bytes() for name, file in found.items()}
    if project:
        files |= _read_data(project, selection, files)
        found = {name: project.folder / name for name in files}
    # The list of the submission has only the names of links.
    links = [file for file in found.values() if file.is_symlink()]
    for link in sorted({*links} - {*select_named(links, [path])}):
        print_warnings([f"{link} is a link to {link.resolve()}, whose content is submitted"])
    return files


def read_sources(files: Mapping[str, bytes]) -> dict[str, str]:
    return {
        name: decode_source(content).text
        for name, content in files.items()
        if name.endswith(ENDING) and name.rpartition("/")[2] not in DESCRIPTORS
    }


def _list_needed(project: Project, selection: Selection) -> dict[str, Path]:
    """Return the sources and resources. The gateway says if it ignores a changed copy of a locked one."""
    names = [name for module in project.modules for name in (*module.sources, *module.resources.values())]
    tests = [name for module in project.modules for name in (*module.tests, *module.test_resources.values())]
    if selection.tests:
        names += tests
    elif changed := [
        name for name in tests if selection.find_original(name) and not _is_copy(project, selection, name)
    ]:
        print_warnings(
            [f"your changes of {abbreviate(changed)} are not used: the exercise has its own tests"]
        )
    return {
        name: project.folder / name for name in names if not _is_copy(project, selection, name, exact=True)
    }


def _is_copy(project: Project, selection: Selection, name: str, *, exact: bool = False) -> bool:
    """Whether a file equals a locked one; with `exact`, the one that has its whole path."""
    original = selection.originals.get(name) if exact else selection.find_original(name)
    return bool(original) and original == _digest(decode_source((project.folder / name).read_bytes()).text)


def _read_data(project: Project, selection: Selection, files: Mapping[str, bytes]) -> dict[str, bytes]:
    """Return the other files that fit beside these: first those that are named, and then the smallest."""
    paths = [name for module in project.modules for name in module.data]
    if not paths:
        return {}
    from cluster.projects.data_files import NamedPaths, is_document, is_source_backup  # slow to import

    in_code = NamedPaths.in_code(read_sources(files).values(), paths)
    named = {name for name in paths if name in selection.editable or in_code.has(name)}
    candidates = [
        name
        for name in paths
        if (name in named or not is_document(name) or name.lower().endswith(_SETTINGS))
        and not (is_source_backup(name) or _is_copy(project, selection, name))
    ]
    if not candidates:
        return {}
    from cluster.teaching.scoring.published.file_names import is_submittable  # slow to import

    sizes = {name: (project.folder / name).stat().st_size for name in candidates}
    named -= {name for name in named if selection.find_original(name) == ""}  # probably an unchanged copy
    room = SUBMISSION_BYTES_MAX - _JSON_BYTES - _measure(files.items())
    data: dict[str, bytes] = {}
    for group, group_max in ((named, room), (sizes.keys() - named, UNNAMED_BYTES_MAX)):
        left = min(room - _measure(data.items()), group_max)
        for name in sorted(sizes.keys() & group, key=lambda each: (sizes[each], each)):
            has_place = len(files) + len(data) < SUBMISSION_FILES_MAX
            if has_place and sizes[name] <= left and len(name) <= TEXT_MAX and is_submittable(name):
                content = (project.folder / name).read_bytes()
                if (size := _measure([(name, content)])) <= left:
                    data[name] = content
                    left -= size
    if missing := [name for name in candidates if name not in data and selection.find_original(name) != ""]:
        limits = f"{format_size(SUBMISSION_BYTES_MAX)} in {SUBMISSION_FILES_MAX} files, and no archive"
        print_warnings([f"not submitted: {abbreviate(missing)}. A submission may have {limits}"])
    return data


def _measure(files: Iterable[tuple[str, bytes]]) -> int:
    """Return the bytes of files in a request, which has texts with escapes, and other files in Base64."""
    size = 0
    for name, content in files:
        try:
            size += len(msgspec.json.encode([name, content.decode()]))
        except UnicodeError:
            size += len(msgspec.json.encode([ascii(name), content]))
    return size


def _check_size(path: Path, files: Collection[Path]) -> None:
    if len(files) > SUBMISSION_FILES_MAX:
        raise JobError(
            f"{path}: there are {len(files)} files, and a submission may have {SUBMISSION_FILES_MAX}: "
            "name the exercise's own folder"
        )
    size = sum(file.stat().st_size for file in files)
    if size <= SUBMISSION_BYTES_MAX:
        return
    excess = f"{size} bytes, and a submission may have {format_size(SUBMISSION_BYTES_MAX)}"
    if not path.is_dir():
        raise JobError(f"{path}: the file has {excess}: shorten it")
    raise JobError(
        f"{path}: the files have {excess}: name the exercise's own folder. {describe_largest(files)}"
    )
