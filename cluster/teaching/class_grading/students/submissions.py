"""Finds the submissions in files, folders and archives.

Unless they are a platform's export, each student has a folder, an archive or a single source. ILIAS names
the folders `Lee_Ann_ann01_1234`, GitHub Classroom `bank-ann`.
"""

from __future__ import annotations

import os
import re
from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import accumulate
from pathlib import Path
from typing import NamedTuple

import attrs

from cluster.errors import JobError
from cluster.limits import MIB
from cluster.projects.layout import BUILD_FOLDERS
from cluster.source.declarations import Declarations, read_declarations
from cluster.source.java_text import is_source, stem_of
from cluster.teaching.class_grading.students.folder_names import (
    LATE,
    SOURCE_FOLDERS,
    TESTS,
    is_class,
    is_collection,
    is_export,
    is_project_part,
)
from cluster.teaching.class_grading.students.lms_exports import (
    authored,
    is_superseded,
    locate_export,
    read_export,
)
from cluster.teaching.class_grading.students.nested_exports import (
    Origin,
    doubt_origins,
    list_origins,
    separate_export,
)
from cluster.teaching.scoring.files.contents import SIMULTANEOUS_S
from cluster.teaching.scoring.files.trees import (
    entry_of,
    files_of,
    group_by_top,
    inside,
    is_archive,
    is_other_archive,
    list_jar_sources,
    list_source_names,
    strip_archive_ending,
    whole_tree_of,
    without_generated,
)
from cluster.teaching.scoring.model import doubt_codes as codes
from cluster.teaching.scoring.model.doubts import Answer, Doubt, confirm, confirm_all, confirm_for_student
from cluster.teaching.scoring.model.files import Entry, Tree, Unreadable
from cluster.teaching.scoring.model.paths import composed
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.text_files import decode_source

_PEEK_MAX = 4 * MIB
"""Bytes of the loose sources, from the smallest, whose declarations show whether one student wrote them."""

_HEADER_MAX = 32 * 1024
"""Bytes of a source in which its package is looked for."""

_ILIAS = re.compile(r"(?P<last>[^_]+)_(?P<first>[^_]+)_(?P<login>.+)_(?P<number>\d+)")

_BUILDS = ("pom.xml", "build.xml", "build.gradle", "settings.gradle")
"""Files at the top of a project, which is one submission however many folders it has."""

_UNASSIGNED_MAX = 20


class _Found(NamedTuple):
    """A submission, and the argument that has it.

    Attributes:
        is_repeat: the argument has repeated submissions. Only then is an equal name the same person.
    """

    submission: Submission
    path: Path
    is_repeat: bool = False


def submissions_in(
    paths: Sequence[Path], apart: Collection[Path] = (), project: Path | None = None
) -> list[Submission]:
    return find_submissions(paths, apart, project)[0]


def find_submissions(
    paths: Sequence[Path], apart: Collection[Path] = (), project: Path | None = None
) -> tuple[list[Submission], list[str]]:
    """Return all submissions, sorted by name, and a warning for each path with files that belong to none.

    Args:
        apart: files and folders to exclude, such as the assignment.
        project: the assignment's folder, whose layout a student's copy repeats.

    Raises:
        JobError: there is none, or something can't be read.
    """
    found: list[_Found] = []
    warnings = []
    prefixes: list[str] = []
    origins: dict[object, list[Origin]] = defaultdict(list)
    for path in paths:
        name = composed(Path(os.path.abspath(path)).name)
        if path.is_dir() or is_archive(path.name):
            label = name if path.is_dir() else strip_archive_ending(name)
            try:
                tree = whole_tree_of(path, apart)
            except Unreadable as error:
                if len(paths) == 1 or not path.is_file() or is_export(label):
                    raise
                warnings.append(str(error))  # it may have been an export
                found.append(_Found(_single(label, [entry_of(path)]), path, bool(LATE.search(name))))
                continue
            submissions, prefix = _split(tree, label, prefixes, project)
            is_repeat = bool(LATE.search(name)) or prefix in prefixes
            prefixes += [prefix] if prefix else []
            warnings += _report_unassigned(path, tree, submissions)
            for origin in list_origins(path, tree, submissions):
                origins[_identify(origin.student)].append(origin)
            submissions = [_add_doubts(each, _doubt_folder(each, len(submissions))) for each in submissions]
            if len(paths) == 1 and path.is_dir():
                submissions = _find_class_of_one(path, label, tree, submissions) or submissions
        elif is_other_archive(path.name):
            raise Unreadable(
                f"{path}: only zip, jar and tar files can be read: unpack it, and name the folder"
            )
        else:
            file = entry_of(path)
            is_repeat = False
            submissions = read_export([file]) or [Submission(Student(Path(name).stem), (file,))]
        found += [_Found(each, path, is_repeat) for each in submissions]
    if not found:
        raise JobError(f"no submissions in {', '.join(map(str, paths))}")
    latest = (_add_doubts(each, doubt_origins(origins[_identify(each.student)])) for each in _latest(found))
    return sorted(_disambiguate(latest), key=lambda each: each.student.name.casefold()), warnings


def _add_doubts(submission: Submission, doubts: Iterable[Doubt]) -> Submission:
    return attrs.evolve(submission, doubts=(*submission.doubts, *doubts))


def _report_unassigned(path: Path, tree: Tree, submissions: Iterable[Submission]) -> list[str]:
    assigned = {file.member for each in submissions for file in each.files}
    unassigned = (file.name for file in without_generated(tree) if file.member not in assigned)
    names = [name for name in unassigned if not is_superseded(name)]
    more = f" and {len(names) - _UNASSIGNED_MAX} more" if len(names) > _UNASSIGNED_MAX else ""
    return [f"{path}: in no submission: {', '.join(names[:_UNASSIGNED_MAX])}{more}"] if names else []


def _doubt_folder(submission: Submission, count: int) -> Iterator[Doubt]:
    """Yield a doubt if one of `count` students' folders may be an export, or a part of one project."""
    name = submission.student.name
    student = confirm_all([f"student {name}"], f"{name} is a student")
    is_wrapper = all(locate_export(file.name) is not None for file in submission.files)
    if not submission.student.platform and is_wrapper and (inner := read_export(submission.files)):
        cause = f"{name} has only the submission of {inner[0].student.name}, and may be an export"
        yield Doubt(
            cause, (Answer("it is an export: name it in the command"), student), code=codes.UNCLEAR_STUDENT
        )
    if count > 1 and name.lower() in SOURCE_FOLDERS:
        cause = f"{name} was taken for a student, but may be part of a project"
        whole = Answer("all folders are one submission: remove its other versions")
        yield Doubt(cause, (whole, student), code=codes.UNCLEAR_STUDENT)
    elif count > 1 and _was_package(submission):
        cause = "a folder was taken for a student, but may be a Java package"
        students = confirm("students' packages", "students name their packages after themselves")
        move = Answer("all folders are one submission: move them into a folder `src`")
        yield Doubt(cause, (students, move), code=codes.UNCLEAR_STUDENT)


def _find_class_of_one(path: Path, label: str, tree: Tree, found: Sequence[Submission]) -> list[Submission]:
    """Return the student of `week3/ann/Kiln.java`, with a doubt: `ann/kiln/Kiln.java` looks alike."""
    top = group_by_top(without_generated(tree))
    if len(top) != 1 or [each.student.name for each in found] != [label]:
        return []
    ((name, files),) = top.items()
    is_named_like_source = name.casefold() in {stem_of(each).casefold() for each in list_source_names(files)}
    is_project = name.lower() in SOURCE_FOLDERS or is_collection(name) or is_named_like_source
    if name == label or not _is_folder(name, files) or is_project or _is_package(name, files):
        return []
    other = Answer(f"{label} is the student: rename {path / name} to `src`")
    answers = (confirm_all([f"student {name}"], f"{name} is the student"), other)
    cause = f"the student may be {name} or {label}, because {path / name} is the only folder"
    doubt = Doubt(cause, answers, code=codes.UNCLEAR_STUDENT)
    return [_add_doubts(_single(name, found[0].files), [doubt])]


def _identify(student: Student) -> tuple[str, str, str]:
    return student.platform, student.number, student.login


def _was_package(submission: Submission) -> bool:
    name = submission.student.name
    source = next((file for file in submission.files if is_source(file.name)), None)
    return source is not None and _is_package(name, [source.named(f"{name}/{source.name}")])


def _split(
    whole: Tree, label: str, prefixes: Sequence[str], project: Path | None
) -> tuple[list[Submission], str]:
    """Return the submissions of a tree, which may be one, and the prefix that was removed from their names.

    Args:
        prefixes: those of earlier trees.
    """
    if separated := separate_export(whole):
        exported, plain = separated
        others, prefix = _split_students(plain, prefixes)
        return [*exported, *others], prefix
    tree = without_generated(whole)
    while (top := group_by_top(tree)) and len(top) == 1:
        name, files = next(iter(top.items()))
        has_tests = any(file.name.startswith("src/test/") for file in files)  # only this path marks them
        if [file.name for file in files] == [name] or has_tests or _is_package(name, files):
            break
        whole = [file.named(file.name[len(name) + 1 :]) for file in whole if file.name.startswith(f"{name}/")]
        if exported := read_export(whole):
            return exported, ""
        tree = without_generated(whole)
        if is_collection(label) or name.startswith(tuple(prefixes)):
            label = name
    if not top:
        return [_single(label, whole)] if files_of(whole) else [], ""
    if len(top) == 1 or _is_single_submission(top, label) or _is_copy(top, label, project):
        label = next(iter(top)) if is_collection(label) else label
        prefix = next((each for each in prefixes if label.startswith(each)), "")
        return [_single(label.removeprefix(prefix), tree)], prefix
    return _split_students(whole, prefixes)


def _split_students(whole: Tree, prefixes: Sequence[str]) -> tuple[list[Submission], str]:
    """Return a submission for each top-level folder or program, and the prefix of their names."""
    students = {name: files for name, files in group_by_top(whole).items() if _may_be_student(name, files)}
    known = (each for each in prefixes if students and all(name.startswith(each) for name in students))
    prefix = next(known, "") or _prefix([*students])
    return [_single(name[len(prefix) :], _below(name, files)) for name, files in students.items()], prefix


def _prefix(names: Sequence[str]) -> str:
    """Return the common prefix up to a hyphen: GitHub Classroom writes `bank-ann` and `bank-bo`."""
    common = os.path.commonprefix(names) if len(names) > 1 else ""  # noqa: RUF071 - these are no paths
    return common[: common.rfind("-") + 1]


def _single(label: str, tree: Tree) -> Submission:
    if found := _ILIAS.fullmatch(label):
        student = Student(f"{found['first']} {found['last']}", found["number"], found["login"], "ilias")
        return Submission(student, tree)
    return Submission(Student(strip_archive_ending(stem_of(label))), authored(tree))


def _below(name: str, files: Sequence[Entry]) -> Tree:
    """Take the folder's name from the files in it; a single file or archive keeps its own."""
    return [file.named(file.name[len(name) + 1 :] or file.name) for file in files]


def _is_folder(name: str, files: Sequence[Entry]) -> bool:
    return files[0].name != name


def _may_be_student(name: str, files: Sequence[Entry]) -> bool:
    if _is_folder(name, files):
        return bool(without_generated(files)) or name.lower() not in BUILD_FOLDERS
    return _is_program(files[0])


def _is_program(file: Entry) -> bool:
    name = file.name
    try:
        return bool(is_source(name) or is_archive(name) or is_other_archive(name) or list_jar_sources(file))
    except Unreadable:  # reported when the submission is graded
        return True


def _is_single_submission(top: Mapping[str, Sequence[Entry]], label: str) -> bool:
    """Whether the top-level files and folders belong to one student."""
    sources = sorted((top[name][0] for name in top if is_source(name)), key=lambda source: source.size)
    totals = accumulate(source.size for source in sources)
    read = (source for source, total in zip(sources, totals, strict=True) if total <= _PEEK_MAX)
    declared = {source.name: _peek(source, source.size) for source in read}
    types = [each.names() for each in declared.values()]
    if len(set().union(*types)) < sum(map(len, types)):  # nobody writes the same class twice
        return False
    if any(name.lower().startswith(_BUILDS) and not _is_folder(name, files) for name, files in top.items()):
        return True
    if not SOURCE_FOLDERS.isdisjoint(map(str.lower, top)):
        return not _has_rival_programs(top, label)
    folders = [(name, files) for name, files in top.items() if _is_folder(name, files)]
    if sources:
        return not _has_student_folders(declared, folders, sum(map(is_archive, top)))
    if folders:
        return _has_only_packages(top, folders)
    return not any(_is_program(files[0]) for files in top.values())


def _is_copy(top: Mapping[str, Sequence[Entry]], label: str, project: Path | None) -> bool:
    """Whether each folder with sources is one of the assignment's, as in a course's repository of weeks."""
    if project is None or is_collection(label) or is_export(label):
        return False
    programs = [names for files in top.values() if (names := [f.name for f in files if _is_program(f)])]
    shared = (any("/" in name and os.path.isfile(project / name) for name in own) for own in programs)
    return bool(programs) and all(shared)


def _has_rival_programs(top: Mapping[str, Sequence[Entry]], label: str) -> bool:
    """Whether several folders or archives beside one such as `src` have the same source, as students do."""
    counts: Counter[str] = Counter()
    for name, files in top.items():
        is_part = is_project_part(name) or (name.lower() in SOURCE_FOLDERS and not is_class(label))
        if not is_part and not _is_package(name, files):
            counts.update(set(_list_source_names(files)))
    return any(count > 1 for count in counts.values())


def _list_source_names(files: Iterable[Entry]) -> Iterator[str]:
    """Yield the file names of the sources, also of those in archives."""
    for file in files:
        with suppress(Unreadable):  # reported when the submission is graded
            yield from list_source_names(inside(file) if is_archive(file.name) else [file])


def _has_only_packages(
    top: Mapping[str, Sequence[Entry]], folders: Sequence[tuple[str, Sequence[Entry]]]
) -> bool:
    """Whether the folders are the packages of one program, perhaps with its tests, libraries and data."""
    packages = {name: files for name, files in folders if _is_package(name, files)}
    if len(packages) == len(folders):
        return True
    others = (files for name, files in top.items() if name not in packages and name.lower() not in TESTS)
    if not packages or any(_is_program(file) for files in others for file in files):
        return False
    # Students who use their names as packages write the same classes.
    classes = [list_source_names(files) for files in packages.values()]
    return len(set().union(*classes)) == sum(map(len, classes))


def _has_student_folders(
    sources: Mapping[str, Declarations], folders: Iterable[tuple[str, Sequence[Entry]]], archives: int
) -> bool:
    """Whether the folders beside loose sources are those of other students, not parts or older versions."""
    counts: Counter[str] = Counter()
    for name, files in folders:
        archives += any(is_archive(file.name) for file in files)
        if not _is_package(name, files):
            counts.update(list_source_names(files))
    if archives > 1 or any(count > 1 for count in counts.values()):
        return True
    public = ((file, declarations.public) for file, declarations in sources.items())
    return any(f"{name}.java" in counts and not file.startswith(name) for file, name in public)


def _is_package(name: str, files: Sequence[Entry]) -> bool:
    """Whether a folder is a Java package, according to a source in it."""
    source = next((file for file in files if is_source(file.name)), None)
    return source is not None and source.name.rpartition("/")[0] + "/" == _peek(source, _HEADER_MAX).folder


def _peek(source: Entry, count: int) -> Declarations:
    """Read the declarations in the first bytes of a source; those of one that can't be read are empty."""
    return read_declarations(decode_source(source.peek(count)).text)


def _latest(found: Sequence[_Found]) -> Iterator[Submission]:
    """Yield the last submission of each person."""
    repeated = {each.submission.student.name.casefold() for each in found if each.is_repeat}
    people: dict[object, list[_Found]] = defaultdict(list)
    for at, each in enumerate(found):
        student = each.submission.student
        person: object = student.name.casefold() if student.name.casefold() in repeated else at
        people[_identify(student) if student.number or student.login else person].append(each)
    return (_select_last(own) if own[1:] else own[0].submission for own in people.values())


def _select_last(own: Sequence[_Found]) -> Submission:
    """Prefer a folder such as `late`, and then the last argument. Only an archive keeps its files' times."""
    rivals = [each for each in own if LATE.search(each.path.name)] or own
    if all(is_archive(each.path.name) for each in rivals):
        rivals = sorted(rivals, key=lambda each: _time_of(each.submission))
    *others, last = rivals
    notes = (*last.submission.notes, f"{len(own)} submissions: that in {last.path} counts")
    counted = attrs.evolve(last.submission, notes=notes)
    for other in others:
        is_newer = _time_of(other.submission) > _time_of(counted) + SIMULTANEOUS_S
        if is_newer and _sample(other.submission) != _sample(counted):
            cause = f"the submission in {other.path} has newer files than that in {last.path}"
            stays = confirm_for_student(f"{last.path.name} after {other.path.name}", f"{last.path} counts")
            answers = (Answer(f"{other.path} counts: name it last"), stays)
            return _add_doubts(counted, [Doubt(cause, answers, code=codes.SEVERAL_VERSIONS)])
    return counted


def _time_of(submission: Submission) -> float:
    return max((file.modified for file in submission.files), default=0.0)


def _sample(submission: Submission) -> set[tuple[str, int, bytes]]:
    return {(file.name, file.size, file.peek(_PEEK_MAX)) for file in submission.files}


def _disambiguate(found: Iterable[Submission]) -> list[Submission]:
    """Disambiguate equal names by login or id, else by a counter."""
    taken: dict[str, int] = defaultdict(int)
    named = []
    for each in found:
        student = each.student
        taken[student.name.casefold()] += 1
        if (count := taken[student.name.casefold()]) > 1:
            suffix = f" ({student.login or student.number or count})"
            student = attrs.evolve(student, name=student.name + suffix, suffix=suffix)
            each = attrs.evolve(each, student=student)
        named.append(each)
    return named
