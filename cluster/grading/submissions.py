"""Finds the submissions in what a teacher has: files, folders, and what learning platforms export.

Each platform names files and folders in its own way, and these names tell whose they are:

* Moodle: `Ann Lee_1234_assignsubmission_file/Bank.java`, in old versions all in one folder;
* Canvas: `leeann_LATE_1234_5678_Bank.java`;
* Blackboard: `Sheet 3_ann01_attempt_2026-01-31-08-00-00_Bank.java`, and a text file about each attempt;
* ILIAS: `Lee_Ann_ann01_1234/Bank.java`.

All others have a folder, a zip file or a single source for each student.
"""

from __future__ import annotations

import os
import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from datetime import datetime
from pathlib import Path
from typing import Literal

import attrs

from cluster.errors import JobError
from cluster.grading.java_text import is_source, stem_of
from cluster.grading.trees import (
    ARCHIVE,
    BUILT,
    Entry,
    Tree,
    Unreadable,
    by_people,
    composed,
    entry_of,
    files_of,
    is_archive,
    is_other_archive,
    whole_tree_of,
)
from cluster.java_source import Declarations, read_declarations
from cluster.limits import MIB

Platform = Literal["", "moodle", "canvas", "blackboard", "ilias"]

PEEKED = MIB
"""Bytes of a source in which its declarations are looked for."""

_MOODLE = re.compile(r"(?P<name>.+?)_(?P<number>\d+)_assignsubmission_(?:file|onlinetext)(?:_(?P<file>.*))?")
_CANVAS = re.compile(
    r"(?P<name>[^_]+)(?:_LATE)?_(?P<number>\d+|anon_[^\W_]+)_(?:\d+_(?P<file>.+)|(?P<entry>text|link)\.html)"
)
_BLACKBOARD = re.compile(
    r"(?P<sheet>.+)_(?P<login>[^_]+)_attempt_(?P<time>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)"
)
_BLACKBOARD_NAME = re.compile(rb"\s*Name:\s*(.+?)\s*\(")
_ILIAS = re.compile(r"(?P<last>[^_]+)_(?P<first>[^_]+)_(?P<login>.+)_(?P<number>\d+)")

_PROJECT = frozenset({"src", "main", "java", "source", "sources", "pom.xml", "build.xml"})
_BUILDS = ("build.gradle", "settings.gradle")
"""Names at the top of a project, which is one submission however many folders it has."""

_COLLECTIONS = frozenset(
    {
        *("students", "submission", "submissions", "handin", "handins", "exercise"),
        *("studenten", "abgabe", "abgaben", "einreichungen"),
    }
)
"""Names of folders that tell nothing about whose submission lies in them."""


@attrs.frozen
class Student:
    """Whose submission it is, as far as names tell.

    Attributes:
        name: for people.
        number: the platform's number of him; empty if it is not known.
        login: his user name; empty if it is not known.
        platform: where the submission was exported; empty if that is not known.
    """

    name: str
    number: str = ""
    login: str = ""
    platform: Platform = ""


@attrs.frozen
class Submission:
    """The files of one student, or of one group.

    Attributes:
        files: with names relative to the submission.
        notes: what a teacher should know about them.
    """

    student: Student
    files: Tree
    notes: tuple[str, ...] = ()


def submissions_in(paths: Sequence[Path], apart: Collection[Path] = ()) -> list[Submission]:
    """Find all submissions in files, folders and zip files, sorted by name.

    Args:
        apart: files and folders that hold none, such as the assignment.

    Raises:
        JobError: there is none, or something can't be read.
    """
    found: list[Submission] = []
    for path in paths:
        whole = composed(Path(os.path.abspath(path)).name)
        if path.is_dir() or is_archive(path.name):
            label = whole if path.is_dir() else whole[: -len(ARCHIVE)]
            found += _split(whole_tree_of(path, apart), label)
        elif is_other_archive(path.name):
            raise Unreadable(f"{path}: only zip files can be read: unpack it, and name the folder")
        else:
            one = entry_of(path)
            found += _exported([one]) or [Submission(Student(Path(whole).stem), (one,))]
    if not found:
        raise JobError(f"no submissions in {', '.join(map(str, paths))}")
    return sorted(_with_own_names(_latest(found)), key=lambda each: each.student.name.casefold())


def _split(whole: Tree, label: str) -> list[Submission]:
    """Return the submissions of a tree, which may be one."""
    if exported := _exported(whole):
        return exported
    tree = by_people(whole)
    while (top := _top(tree)) and len(top) == 1:
        name, files = next(iter(top.items()))
        if [file.name for file in files] == [name] or _is_package(name, files):
            break
        whole = [file.named(file.name[len(name) + 1 :]) for file in whole if file.name.startswith(f"{name}/")]
        if exported := _exported(whole):
            return exported
        tree = by_people(whole)
        if label.casefold() in _COLLECTIONS:
            label = name
    if not top:
        return [_single(label, whole)] if files_of(whole) else []
    if len(top) == 1 or _is_one(top):
        return [_single(next(iter(top)) if label.casefold() in _COLLECTIONS else label, tree)]
    students = {name: files for name, files in _top(whole).items() if _may_be_student(name, files)}
    prefix = _prefix([*students])
    return [_single(name[len(prefix) :], _below(name, files)) for name, files in students.items()]


def _prefix(names: Sequence[str]) -> str:
    """Return what names have in common up to a hyphen: GitHub Classroom writes `bank-ann` and `bank-bo`."""
    first = names[0] if len(names) > 1 else ""
    ends = [at + 1 for at, char in enumerate(first) if char == "-"]
    return next(
        (first[:end] for end in reversed(ends) if all(name.startswith(first[:end]) for name in names)), ""
    )


def _single(label: str, tree: Tree) -> Submission:
    if found := _ILIAS.fullmatch(label):
        student = Student(f"{found['first']} {found['last']}", found["number"], found["login"], "ilias")
        return Submission(student, tree)
    return Submission(Student(stem_of(label).removesuffix(ARCHIVE)), _own(tree))


def _own(files: Tree) -> Tree:
    """Return what the student wrote; where that is nothing, what there is."""
    return by_people(files) or files_of(files)


def _top(tree: Tree) -> dict[str, list[Entry]]:
    """Group files by the first part of their names."""
    top: dict[str, list[Entry]] = defaultdict(list)
    for file in tree:
        top[file.name.partition("/")[0]].append(file)
    return dict(top)


def _below(name: str, files: Sequence[Entry]) -> Tree:
    """Take the folder's name from the files in it; a single file or zip file keeps its own."""
    return [file.named(file.name[len(name) + 1 :] or file.name) for file in files]


def _is_folder(name: str, files: Sequence[Entry]) -> bool:
    return files[0].name != name


def _may_be_student(name: str, files: Sequence[Entry]) -> bool:
    if _is_folder(name, files):
        return bool(by_people(files)) or name.lower() not in BUILT
    return is_source(name) or is_archive(name) or is_other_archive(name)


def _is_one(top: Mapping[str, Sequence[Entry]]) -> bool:
    """Tell whether these files and folders are of one student, and not one of each student's."""
    sources = [files[0] for name, files in top.items() if is_source(name)]
    if sources:
        types = [_peek(source).names() for source in sources]
        return len(set().union(*types)) == sum(map(len, types))  # nobody writes the same class twice
    if any(name in _PROJECT or name.startswith(_BUILDS) for name in map(str.lower, top)):
        return True
    folders = [(name, files) for name, files in top.items() if _is_folder(name, files)]
    if folders:
        return all(_is_package(name, files) for name, files in folders)
    return not any(is_archive(name) or is_other_archive(name) for name in top)


def _is_package(name: str, files: Sequence[Entry]) -> bool:
    """Tell whether a folder is that of a Java package, as a source in it says."""
    source = next((file for file in files if is_source(file.name)), None)
    return source is not None and source.name.rpartition("/")[0] + "/" == _peek(source).folder


def _peek(source: Entry) -> Declarations:
    """Read the declarations of a source; those of one that can't be read are empty."""
    try:
        return read_declarations(source.read(PEEKED).decode("latin-1"))
    except Unreadable:
        return read_declarations("")


def _exported(tree: Tree) -> list[Submission]:
    """Return the submissions of a learning platform's export; none if it is something else."""
    return _of_moodle(tree) or _of_blackboard(tree) or _of_canvas(files_of(tree))


def _of_moodle(tree: Tree) -> list[Submission]:
    found: dict[Student, list[Entry]] = defaultdict(list)
    for file in tree:
        parts = file.name.split("/")
        for at, part in enumerate(parts):
            if told := _MOODLE.fullmatch(part):
                inner = "/".join([told["file"] or "", *parts[at + 1 :]]).strip("/")
                student = Student(told["name"], told["number"], platform="moodle")
                found[student].append(file.named(inner or part if files_of([file]) else "/"))
                break
    return _of(found)


def _of_canvas(tree: Tree) -> list[Submission]:
    found: dict[Student, list[Entry]] = defaultdict(list)
    for file in tree:
        first, _slash, rest = file.name.partition("/")
        told = _CANVAS.fullmatch(first)
        if told is None:
            return []
        name = told["file"] or f"{told['entry']}.html"
        student = Student(told["name"], told["number"], platform="canvas")
        found[student].append(file.named(f"{name}/{rest}" if rest else name))
    return _of(found)


def _of_blackboard(tree: Tree) -> list[Submission]:
    attempts: dict[str, dict[str, list[Entry]]] = defaultdict(lambda: defaultdict(list))
    names: dict[str, str] = {}
    for file in tree:
        parts = file.name.split("/")
        told = next(filter(None, map(_BLACKBOARD.fullmatch, parts)), None)
        if told is None:
            continue
        files = attempts[told["login"]][told["time"]]
        if told["file"]:
            files.append(file.named("/".join([told["file"], *parts[parts.index(told[0]) + 1 :]])))
        elif person := _BLACKBOARD_NAME.match(file.read()):
            names[told["login"]] = composed(person[1].decode(errors="replace"))
    found = []
    for login, times in attempts.items():
        last = max(times)
        notes = (f"{len(times)} attempts: that of {last} counts",) if len(times) > 1 else ()
        student = Student(names.get(login, login), login=login, platform="blackboard")
        found.append(Submission(student, _own(times[last]), notes))
    return found


def _of(found: Mapping[Student, Sequence[Entry]]) -> list[Submission]:
    return [Submission(student, _own(files)) for student, files in found.items()]


def _latest(found: Iterable[Submission]) -> list[Submission]:
    """Take the last submission of each person whom a platform knows: late ones are exported again."""
    latest: dict[object, Submission] = {}
    count: dict[object, int] = defaultdict(int)
    for at, each in enumerate(found):
        told = each.student
        person: object = (told.platform, told.number, told.login) if told.number or told.login else at
        count[person] += 1
        if person not in latest or _time_of(each) >= _time_of(latest[person]):
            latest[person] = each
    return [
        each if count[person] == 1 else _with_note(each, count[person]) for person, each in latest.items()
    ]


def _time_of(submission: Submission) -> float:
    return max((file.modified for file in submission.files), default=0.0)


def _with_note(last: Submission, count: int) -> Submission:
    time = f"{datetime.fromtimestamp(_time_of(last)):%Y-%m-%d %H:%M}"
    return attrs.evolve(last, notes=(*last.notes, f"{count} submissions: that of {time} counts"))


def _with_own_names(found: Iterable[Submission]) -> list[Submission]:
    """Tell students of the same name apart by number or login, else by counting them."""
    taken: dict[str, int] = defaultdict(int)
    named = []
    for each in found:
        student = each.student
        taken[student.name.casefold()] += 1
        if (count := taken[student.name.casefold()]) > 1:
            other = student.login or student.number or str(count)
            each = attrs.evolve(each, student=attrs.evolve(student, name=f"{student.name} ({other})"))
        named.append(each)
    return named
