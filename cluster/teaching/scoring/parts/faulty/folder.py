"""Reads the folder `faulty`, whose subfolders have the files in which a version differs from the solution."""

from __future__ import annotations

import difflib
from collections.abc import Callable, Iterable, Mapping, Sequence

import attrs
from msgspec import UNSET

from cluster.errors import ConfigError
from cluster.formatting import abbreviate
from cluster.projects.data_files import is_document
from cluster.source.declarations import Declarations, find_identifiers, read_declarations
from cluster.source.java_text import ENDING
from cluster.source.junit_source import declares_tests
from cluster.teaching.scoring.files.contents import contents_of
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.assignment import FaultyVersion, Role, SourceFile
from cluster.teaching.scoring.model.doubts import Answer, Doubt
from cluster.teaching.scoring.model.file_reasons import FileReason
from cluster.teaching.scoring.model.files import Entry, Tree
from cluster.teaching.scoring.model.paths import matches_pattern
from cluster.teaching.scoring.model.settings import FaultySettings, Settings
from cluster.teaching.scoring.points.java_names import collect_words
from cluster.teaching.scoring.points.source_roles import find_reachable

FOLDER = "faulty"

VERSIONS_MAX = 200
"""Faulty versions of an assignment. Each costs a few jobs for each submission."""


def find_versions(files: Mapping[str, Entry], solution: Tree, settings: Settings) -> dict[str, list[str]]:
    """Return the paths of each version's files, by its name.

    Without the setting `faulty`, the folder has versions only if there is a solution, and one of the folder's
    classes also exists elsewhere. Otherwise it is a package, data or a wrong submission.
    """
    configured = (*settings.student_files, *settings.provided_files, *settings.test_files)
    versions: dict[str, list[str]] = {}
    for path in sorted(files):
        top, *below = path.split("/")
        if top.lower() == FOLDER and len(below) > 1:
            versions.setdefault(below[0], []).append(path)
    if settings.faulty is not UNSET or not versions:
        return versions
    paths = {path for each in versions.values() for path in each}
    # A bare file name in the settings means the starter code, and matches its faulty versions too.
    if not solution or any(matches_pattern(path, (e for e in configured if "/" in e)) for path in paths):
        return {}
    own = _read_declarations(files[path] for path in paths)
    others = _read_declarations([*solution, *(file for path, file in files.items() if path not in paths)])
    names = {name for each in own if not _is_in_package(each) for name in each.names()}
    return versions if any(names & each.names() for each in others) else {}


def check_unread(files: Mapping[str, Entry]) -> list[Doubt]:
    """Doubt sources in the folder that are neither part of a version nor of a package of that name."""
    inside = (file for path, file in files.items() if path.lower().startswith(f"{FOLDER}/"))
    unread = [file.name for file in inside if not all(map(_is_in_package, _read_declarations([file])))]
    move = Answer(
        f"Give each version a folder `{FOLDER}/NAME`, with a class that the folder `solution` has too"
    )
    answers = (move, Answer("They are no versions", {"leave_out": [FOLDER]}))
    cause = f"{abbreviate(unread)} is in the folder `{FOLDER}`, but is not used as a faulty version"
    return [Doubt(cause, answers, code=codes.FAULTY_VERSION)] if unread else []


def _is_in_package(source: Declarations) -> bool:
    return source.package.lower().partition(".")[0] == FOLDER


def _read_declarations(files: Iterable[Entry]) -> list[Declarations]:
    return [read_declarations(file.read_source()) for file in files if file.name.endswith(ENDING)]


def read_versions(
    folders: Mapping[str, Tree], solution: Tree, settings: Settings, error: Callable[[str, str], ConfigError]
) -> tuple[tuple[FaultyVersion, ...], list[str]]:
    """Return the versions, and warnings about their files that do not count.

    Args:
        error: returns the error for a key of the settings.

    Raises:
        ConfigError: the settings do not fit the folders, or there are too many.
    """
    if settings.faulty is not UNSET and not (folders and solution):
        raise error("faulty", f"needs the folder `solution`, and a folder `{FOLDER}/NAME` for each version")
    if len(folders) > VERSIONS_MAX:
        raise ConfigError(f"{FOLDER}: has {len(folders)} versions: at most {VERSIONS_MAX} are allowed")
    points = (settings.faulty or FaultySettings()).points
    weights = points if isinstance(points, Mapping) else dict.fromkeys(folders, points)
    for name in sorted(weights.keys() - folders.keys()):
        hint = "".join(f": did you mean {near}?" for near in difflib.get_close_matches(name, [*folders], 1))
        raise error("faulty.points", f"there is no folder `{FOLDER}/{name}`{hint}")
    versions = []
    warnings = []
    for name, files in folders.items():
        contents = contents_of([file.named(file.name.split("/", 2)[2]) for file in files])
        sources = {path: text for path, text in contents.sources.items() if not is_test(text)}
        versions.append(FaultyVersion(name, weights.get(name, 1.0), sources))
        data = {path: each for path, each in contents.data.items() if not is_document(path)}
        same = {file.read() for file in solution if file.size in {*map(len, data.values())}}
        if ignored := [path for path, each in data.items() if each not in same]:
            warnings.append(
                f"{FOLDER}/{name}: {abbreviate(ignored)} ignored: only sources may differ from the solution, "
                "because tests can read data files"
            )
    return tuple(versions), warnings


def is_test(source: str) -> bool:
    """Whether a source has JUnit tests."""
    return read_declarations(source).imports_junit and declares_tests(source)


def mark_starter_tests(sources: Sequence[SourceFile], settings: Settings) -> tuple[SourceFile, ...]:
    """Leave to students the test classes under `student_files`, and those without a test method."""
    named = [each for each in sources if each.role is Role.TEST and _is_listed(each, settings)]
    tests = [each for each in sources if each.role is Role.TEST and each not in named]
    used = find_reachable(sources, collect_words(each.text for each in tests))
    empty = [
        each
        for each in sources
        if each.role is not Role.TEST
        and each not in used
        and not each.in_main
        and each.name.removesuffix(ENDING).endswith(("Test", "Tests"))
        and "abstract" not in find_identifiers(each.text)
        and not matches_pattern(each.path, settings.provided_files)
    ]
    return tuple(
        attrs.evolve(each.with_role(Role.STUDENT, FileReason.STARTER_TEST), inferred=False)
        if each in named or each in empty
        else each
        for each in sources
    )


def _is_listed(source: SourceFile, settings: Settings) -> bool:
    """Whether `student_files` names a test itself. A pattern for a whole folder may cover secret tests."""
    patterns = [each for each in settings.student_files if each.endswith(source.path.rpartition("/")[2])]
    return matches_pattern(source.path, patterns) and not matches_pattern(source.path, settings.test_files)
