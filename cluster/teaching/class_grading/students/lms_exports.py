"""Reads the exports of learning platforms, whose file names identify the students.

* Moodle: `Ann Lee_1234_assignsubmission_file/Bank.java`, in old versions all in one folder;
* Canvas: `leeann_LATE_1234_5678_Bank.java`;
* Blackboard: `Sheet 3_ann01_attempt_2026-01-31-08-00-00_Bank.java`, and a text file about each attempt;
* VPL: `Lee Ann 21 ann01/2026-01-31-08-00-00/Bank.java`, and for a group `Red Group 7/...`;
* Gradescope: `submission_301/Bank.java`, whose authors are in `submission_metadata.yml`.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

import msgspec

from cluster.config.yaml import read_yaml
from cluster.errors import ConfigError
from cluster.source.java_text import is_source
from cluster.teaching.scoring.files.online_text import MOODLE_NAME
from cluster.teaching.scoring.files.trees import ARCHIVES_BYTES_MAX, files_of, is_archive, without_generated
from cluster.teaching.scoring.model.files import Entry, Tree, Unreadable
from cluster.teaching.scoring.model.paths import composed
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.text_files import decode_source

GROUP_NAME = re.compile(
    r"(?<![^\W\d_])(team|group|gruppe|groupe|grupo|gruppo|groep)[sn]?(?![^\W\d_])", re.IGNORECASE
)

_MOODLE = re.compile(
    r"(?P<name>.+?)_(?:(?P<number>\d+)_)?assignsubmission_(?P<plugin>file|onlinetext)(?:_(?P<file>.*))?",
    re.DOTALL,
)
_MOODLE_PAGE = b"<!DOCTYPE html>"
_CANVAS = re.compile(
    r"(?P<name>.*?)(?:(?:\A|_)(?P<late>LATE|late))?(?:\A|_)(?P<number>\d+|anon_[^\W_]+)_"
    r"(?:(?P<upload>\d+)_(?P<file>.+)|(?P<entry>text|link)\.html)",
    re.DOTALL,
)
_CANVAS_COPY = re.compile(r"(.+)-(\d+)(\.\w+)")
_CANVAS_ID_DIGITS = 4
_BLACKBOARD = re.compile(
    r"(?P<sheet>.+)_(?P<login>[^_]+)_attempt_(?P<time>\d{4}(?:-\d\d){5})(?:_(?P<file>.+)|\.txt)"
)
_BLACKBOARD_NAME = re.compile(rb"\s*Name:\s*(.+?)\s*\(")
_RECORD_MAX = 1024
"""Bytes of Blackboard's record of an attempt in which the name is looked for."""

_VPL = re.compile(r"(?P<name>.+?) (?:Group (?P<group>\d+) ?|(?P<number>\d+) (?P<login>[^ ]+))")
_VPL_TIME = re.compile(r"\d{4}(?:-\d\d){5}(?P<results>\.ceg)?")
_GRADESCOPE = re.compile(r"submission_\d+")
_METADATA = "submission_metadata.yml"
_SUBMITTERS = re.compile(
    r"^(submission_\d+):\n(?:(?: .*)?\n)*?  :submitters:\n((?:  [- ] .*\n?)+)", re.MULTILINE
)
"""The only part of the metadata that is parsed. The rest has all results, and is often no valid YAML."""


class _Submitter(msgspec.Struct, rename=lambda name: f":{name}"):
    name: str
    sid: str = ""
    email: str = ""


def read_export(tree: Tree) -> list[Submission]:
    """Return the submissions of a platform's export; none if the tree is not an export.

    A student can name a file as another platform would, so the platform that explains most files counts.
    """
    readings = {
        _MOODLE: _read_moodle(tree),
        _BLACKBOARD: _read_blackboard(tree),
        _CANVAS: _read_canvas(files_of(tree)),
        _VPL: _read_vpl(files_of(tree)),
        _GRADESCOPE: _read_gradescope(tree),
    }

    def count_files(pattern: re.Pattern[str]) -> int:
        return (
            sum(any(map(pattern.fullmatch, file.name.split("/"))) for file in tree)
            if readings[pattern]
            else 0
        )

    return readings[max(readings, key=count_files)]


def locate_export(name: str) -> str | None:
    """Return the folder above the first part of a path that Moodle or Blackboard has named; None if none."""
    folder = ""
    for part in name.split("/"):
        if _MOODLE.fullmatch(part) or _BLACKBOARD.fullmatch(part):
            return folder
        folder += f"{part}/"
    return None


def is_superseded(name: str) -> bool:
    """Whether a file is a platform's own record, or part of an attempt: the notes name older attempts."""
    parts = name.split("/")
    is_attempt = any(_BLACKBOARD.fullmatch(part) or _VPL_TIME.fullmatch(part) for part in parts)
    return is_attempt or parts[-1] in {_METADATA, "Report.txt"}


def authored(files: Tree) -> Tree:
    """Return what the student wrote; if that is nothing, the generated files."""
    return without_generated(files) or files_of(files)


def _read_moodle(tree: Tree) -> list[Submission]:
    found: dict[Student, list[Entry]] = defaultdict(list)
    for file in tree:
        parts = file.name.split("/")
        for at, part in enumerate(parts):
            if match := _MOODLE.fullmatch(part):
                inner = "/".join([match["file"] or "", *parts[at + 1 :]]).strip("/")
                student = Student(match["name"], match["number"] or "", platform="moodle")
                if match["plugin"] == "onlinetext" and _is_page(file):
                    inner = MOODLE_NAME
                found[student].append(file.named(inner or part if files_of([file]) else "/"))
                break
    return [Submission(student, authored(files)) for student, files in found.items()]


def _is_page(file: Entry) -> bool:
    """Whether a file of an online text is the text itself, whose name is translated, and no attachment."""
    is_file = not file.name.endswith("/")
    return is_file and (file.name.endswith(".html") or file.peek(len(_MOODLE_PAGE)) == _MOODLE_PAGE)


def _read_canvas(tree: Tree) -> list[Submission]:
    found: dict[Student, list[Entry]] = defaultdict(list)
    others = set()
    late = set()
    for file in sorted(tree, key=lambda file: file.name):
        first, slash, rest = file.name.partition("/")
        if parsed := _parse_canvas(first):
            student, name, is_late = parsed
            found[student].append(file.named(name + slash + rest))
            if is_late:
                late.add(student)
        elif slash or is_source(first) or is_archive(first):
            others.add(first)
    if len(others) >= len(found):  # students' own file names can look like those of Canvas
        return []
    return [
        Submission(student, authored([*_restore_names(files)]), status="late" if student in late else "")
        for student, files in found.items()
    ]


def _parse_canvas(name: str) -> tuple[Student, str, bool] | None:
    """Split a file name into author, original name and lateness. A group's name may end in a number."""
    match = _CANVAS.fullmatch(name)
    if match is None:
        return None
    author = match["name"]
    number = match["number"]
    file = match["file"] or f"{match['entry']}.html"
    if not author and number.isdigit():
        return None
    rest = _CANVAS.fullmatch(f"_{match['upload']}_{file}") if match["upload"] and number.isdigit() else None
    is_short = len(number) < _CANVAS_ID_DIGITS - 1 and len(match["upload"] or "") >= _CANVAS_ID_DIGITS
    if rest and not rest["name"] and (is_short or GROUP_NAME.search(author.rpartition("_")[2])):
        author = f"{author}_{number}"
        number = rest["number"]
        file = rest["file"] or f"{rest['entry']}.html"
    return Student(author or number, number, platform="canvas"), file, bool(match["late"])


def _restore_names(files: Sequence[Entry]) -> Iterator[Entry]:
    """Yield the files, and each data file that Canvas renamed (`four-1.txt`) under its original name too."""
    names = {file.name for file in files}
    copies = [(match, file) for file in files if (match := _CANVAS_COPY.fullmatch(file.name))]
    yield from files
    for match, file in sorted(copies, key=lambda copy: -int(copy[0][2])):
        original = match[1] + match[3]
        if original not in names and not is_source(original) and not is_archive(original):
            names.add(original)
            yield file.named(original)


def _read_blackboard(tree: Tree) -> list[Submission]:
    attempts: dict[str, dict[str, list[Entry]]] = defaultdict(lambda: defaultdict(list))
    names: dict[str, str] = {}
    for file in tree:
        parts = file.name.split("/")
        match = next(filter(None, map(_BLACKBOARD.fullmatch, parts)), None)
        if match is None:
            continue
        files = attempts[match["login"]][match["time"]]
        if match["file"]:
            files.append(file.named("/".join([match["file"], *parts[parts.index(match[0]) + 1 :]])))
        elif person := _BLACKBOARD_NAME.match(file.peek(_RECORD_MAX)):
            names[match["login"]] = composed(person[1].decode(errors="replace"))
    return [
        _keep_last(Student(names.get(login, login), login=login, platform="blackboard"), times)
        for login, times in attempts.items()
    ]


def _keep_last(student: Student, attempts: Mapping[str, Tree]) -> Submission:
    last = max(attempts)
    notes = (f"{len(attempts)} attempts: that of {last} counts",) if len(attempts) > 1 else ()
    return Submission(student, authored(attempts[last]), notes)


def _read_vpl(tree: Tree) -> list[Submission]:
    """Read an export in which all folders are VPL's. One student's own folders may look like them."""
    attempts: dict[Student, dict[str, list[Entry]]] = defaultdict(lambda: defaultdict(list))
    for file in (each for each in tree if "/" in each.name):
        folder, time, *inner = file.name.split("/")
        if not (inner and (match := _VPL.fullmatch(folder)) and (dated := _VPL_TIME.fullmatch(time))):
            return []
        if not dated["results"]:
            student = Student(match["name"], match["number"] or match["group"], match["login"] or "", "vpl")
            attempts[student][time].append(file.named("/".join(inner)))
    return [_keep_last(student, times) for student, times in attempts.items()]


def _read_gradescope(tree: Tree) -> list[Submission]:
    """Return a submission for each member of a group."""
    if not (metadata := next((file for file in tree if file.name == _METADATA), None)):
        return []
    folders: dict[str, list[Entry]] = defaultdict(list)
    for file in tree:
        folder, _slash, inner = file.name.partition("/")
        folders[folder].append(file.named(inner or "/"))
    found: list[Submission] = []
    for folder, text in _SUBMITTERS.findall(decode_source(metadata.read(ARCHIVES_BYTES_MAX)).text):
        try:
            people = msgspec.convert(read_yaml(text, verbatim=True), list[_Submitter])
        except (ConfigError, msgspec.ValidationError) as error:
            raise Unreadable(f"{_METADATA}: the submitters of {folder} can't be read: {error}") from error
        students = (Student(composed(each.name), each.sid, each.email, "gradescope") for each in people)
        found += (Submission(student, authored(folders[folder])) for student in students)
    return found
