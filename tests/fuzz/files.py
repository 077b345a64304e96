"""Fuzz targets for files that people write or crashes damage: settings, tokens, keys, lists, the record."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import yaml

from cluster.config import parse, tokens
from cluster.core.record import Record
from cluster.errors import ConfigError, StorageError
from cluster.net.disk.state_file import RecordStore, StoredRecord
from cluster.teaching.api.exercises import Enrolments
from cluster.teaching.api.exercises import Student as Enrolled
from cluster.teaching.class_grading.reports import canvas_import, moodle_import
from cluster.teaching.class_grading.reports.gradebooks import Gradebook, ImportRecord, fill_plain_list
from cluster.teaching.class_grading.students.class_list import read_class_list
from cluster.teaching.class_grading.students.enrolments import adopt_id_column, plan_enrolments
from cluster.teaching.class_grading.students.matching import add_statuses
from cluster.teaching.class_grading.students.spreadsheet import find_open_sheet
from cluster.teaching.scoring.gradebook.student_identity import fold_id
from cluster.teaching.scoring.model.settings import read_settings
from cluster.teaching.scoring.model.submission import Student, Submission
from cluster.teaching.scoring.points.grades import Grade
from cluster.wire.keyring import KEYS_MAX, Keyring
from tests.fuzz.target import Target, require
from tests.support.projects.zips import zip_bytes
from tests.support.teaching.spreadsheets import SAVED, XLSX_LINKS

CONFIG: dict[str, Any] = {
    "cluster": "demo",
    "node": 1,
    "members": [
        {"id": 0, "role": "gateway", "host": "127.0.0.1", "udp": 8000, "http": 8888},
        {"id": 1, "role": "peer", "host": "127.0.0.1", "udp": 8010, "tcp": 8012, "http": 8013},
        {"id": 2, "role": "worker", "host": "node-2.example", "udp": 8020, "http": 8023},
    ],
    "key_file": "cluster.key",
    "tls": {"authority": "ca.crt", "certificate": "node.crt", "key": "node.key"},
    "state_directory": "state",
    "profile": "slow",
    "timing": {"heartbeat_s": 0.1},
    "gateway": {"compat": {"interfaces": ["jobe"], "callback_allow": ["*.example", "10.0.0.0/8"]}},
    "limits": {"wall_s": 10.0, "memory_bytes": 268435456},
    "sandbox": {"require": ["namespaces", "seccomp"]},
    "log": {"rotate_bytes": 1000000},
}


def _told(error: ConfigError) -> None:
    """Require that an error lists its problems, each as one line of text that can be printed."""
    require(error.problems, "says what is wrong")
    for problem in error.problems:
        require(problem.strip(), "in words")
        require("\n" not in problem, "one line a problem")
        problem.encode()  # a terminal takes it


def _text(data: bytes) -> str | None:
    """Decode a file's text; None if it is not UTF-8, which is refused before a parser sees it."""
    try:
        return data.decode()
    except UnicodeDecodeError:
        return None


def config(data: bytes) -> None:
    """`node.yml`."""
    if (text := _text(data)) is None:
        return
    try:
        found = parse(text)
    except ConfigError as error:
        _told(error)
        return
    again = parse(yaml.safe_dump(msgspec.to_builtins(found)))
    require(again == found, "round trip")
    require(found.me.id == found.node, "it names itself among the members")


def _seeds_config() -> Iterator[bytes]:
    yield yaml.safe_dump(CONFIG).encode()
    yield yaml.safe_dump(CONFIG, default_flow_style=True).encode()
    for name in ("timing", "gateway", "limits", "sandbox", "log", "profile"):
        short = {key: value for key, value in CONFIG.items() if key not in {"timing", "gateway", "limits"}}
        yield yaml.safe_dump(short | {name: CONFIG[name]}).encode()
    yield b"cluster: [\n"
    yield b"a: &a [1]\nb: *a\n<<: {c: !!str 1}\nd: 2001-01-01 00:00:00\ne: !!binary aGk=\n"


def assignment_file(data: bytes) -> None:
    """`assignment.yml`."""
    try:
        title = read_settings(data).title
    except ConfigError as error:
        _told(error)
        return
    require("\n" not in title, "the title is one line")


def _seeds_assignment() -> Iterator[bytes]:
    yield b"title: >\n  Lab 3\nhidden: [a]\npoints: {a: 1, b: 0,5}\nhidden: [b]\n"
    yield b"tests:\n- &t {stdin: 1.10, points: x}\n- {<<: *t, name: b}\njava: {version: '21'}\nattempts: 3\n"
    yield b"rules:\n- forbid: [java.io]\n  penalty: all\nstyle:\n  points: 5\n  properties: {a: b}\n"


def token_file(data: bytes) -> None:
    """`tokens.yml`."""
    if (text := _text(data)) is None:
        return
    try:
        found = tokens.parse(text)
    except ConfigError as error:
        _told(error)
        return
    require(tokens.parse(tokens.render(found)) == found, "round trip")


def _seeds_tokens() -> Iterator[bytes]:
    made = tuple(
        tokens.Token(name=name, sha256=tokens.digest_of(f"jc_{name}"), rate=2.5, share=3)
        for name in ("ann", "bob")
    )
    yield tokens.render(made).encode()
    yield tokens.render(made[:1]).encode()
    yield tokens.render(()).encode()
    yield b"tokens:\n- {name: a, sha256: 00}\n"


def keys(data: bytes) -> None:
    """`cluster.key`."""
    text = data.decode("ascii", "replace")
    try:
        found = Keyring.from_text(text)
    except ConfigError as error:
        _told(error)
        return
    require(0 < len(found.keys) <= KEYS_MAX, "at least one key, and no more than may be")
    again = Keyring.from_text(found.to_text())
    require((again.keys, again.newest) == (found.keys, found.newest), "round trip")
    secret = next(iter(found.keys.values())).hex()
    require(secret not in repr(found), "no key is shown")


def _seeds_keys() -> Iterator[bytes]:
    yield Keyring({1: bytes(range(32))}).to_text().encode()
    yield Keyring({1: bytes(range(32)), 255: bytes(32)}).to_text().encode()
    yield b"0 " + b"ab" * 32 + b"\n1 xyz\n# nothing\n"


def class_list(data: bytes) -> None:
    """The file of `grade --grades` and `exercises links`."""
    try:
        listed = read_class_list(data, "list.csv")
    except ConfigError as error:
        _told(error)
        return
    students = (Student("Ann Lee", "1", platform="moodle"), Student("Red", "2", platform="canvas"))
    submissions = add_statuses(listed, [Submission(student, ()) for student in students])
    record = ImportRecord(Path("/nonexistent"))
    book = Gradebook("Bank", [Grade(each, 7.5, 10) for each in submissions], listed, record)
    for build in (moodle_import.build_table, canvas_import.build_table, fill_plain_list):
        require(len(list(build(book) or ())) <= len(listed.rows) + 2, "no row is written twice")
    try:
        plan = plan_enrolments(listed, {}, lambda _change: False)
    except ConfigError as error:
        _told(error)
        return
    sent = msgspec.json.decode(msgspec.json.encode(Enrolments(plan.enrolments)), type=Enrolments).students
    require(len({fold_id(each.id) for each in sent}) == len(sent), "IDs are unique")
    known = {
        each.id: Enrolled(at, each.id, each.name, "", False, 0, 0, None, None, None)
        for at, each in enumerate(sent, 1)
    }
    label = listed.label_column(listed.id_column or 0)
    again = plan_enrolments(adopt_id_column(listed, label, known), known, lambda _change: False)
    require((again.enrolments, again.added) == (sent, 0), "a repeated list changes nothing")


def _seeds_class_list() -> Iterator[bytes]:
    row = b"Participant 1,Ann Lee,Draft (x) -  - ,Red,8,10.00,Yes,1 June 9:30,-,Good\n"
    yield b"Identifier,Name,Status,Group,Grade,Maximum,Changeable,Sent,Modified (grade),Feedback\n" + row
    yield b"a,b,c,d,e,f,g,h,i,j\n" + row + b"Total\n"
    yield b'Student,ID,Section,Bank (7)\nPoints Possible,,,10\n"Lee, Ann",2,A,EX\n'
    yield b"sep=;\nName;Mail\nAnn Lee;ann@example.org\n"
    yield b'Course,CS1\nNumber,First,Last,Login\n1,Ann,"Lee",ann\n2,Ann,Lee,ANN\n3,Bo,"Kim\n4,Cy,Roe,\n'


def open_sheet(data: bytes) -> None:
    """A spreadsheet, or the XML with its saved view, since a damaged zip file would hide that."""
    names = ["Notes", "2026", "2027"]
    ods = zip_bytes({"content.xml": b"", "settings.xml": data})
    xlsx = zip_bytes({"_rels/.rels": XLSX_LINKS, "xl/workbook.xml": data})
    for file in (data, ods, xlsx):
        require(find_open_sheet(file, names) in {*names, None}, "the open sheet is one of the sheets")


def _seeds_open_sheet() -> Iterator[bytes]:
    yield from (file.read_bytes() for file in SAVED)
    yield b'<workbook><bookViews><workbookView activeTab="2"/></bookViews></workbook>'
    yield b'<settings><config-item name="ActiveTable">2027</config-item></settings>'


_STORE = RecordStore(Path("nowhere"))


def record(data: bytes) -> None:
    """`record.json`."""
    try:
        found = _STORE._decode(data)
    except StorageError as error:
        str(error).encode()
        return
    require(_file(found) == _file(_STORE._decode(_file(found))), "round trip")


def _file(found: Record) -> bytes:
    encoded = msgspec.json.encode(found)
    return (
        msgspec.json.encode(StoredRecord(msgspec.Raw(encoded), hashlib.sha256(encoded).hexdigest())) + b"\n"
    )


def resealed(data: bytes) -> None:
    """Any content with a correct checksum, so that the checks of the record itself are reached."""
    checksum = hashlib.sha256(data).hexdigest().encode()
    record(b'{"record":' + data + b',"checksum":"' + checksum + b'"}')


def _seeds_record() -> Iterator[bytes]:
    for found in _records():
        yield _file(found)
        yield _file(found)[:40]


def _records() -> Iterator[Record]:
    yield Record("demo", 1, "ff00", 1_700_000_000)
    yield Record("demo", 1, "ff00", 1_700_000_000, True, 7, 2, 1_700_000_001, 7, 2)


def _target(name: str, check: Callable[[bytes], None], seeds: Callable[[], Iterator[bytes]]) -> Target:
    return Target(name, "is read and written to the same, or refused in words for people", check, seeds)


TARGETS = (
    _target("config", config, _seeds_config),
    _target("assignment", assignment_file, _seeds_assignment),
    _target("tokens", token_file, _seeds_tokens),
    _target("keys", keys, _seeds_keys),
    _target("class_list", class_list, _seeds_class_list),
    Target("open_sheet", "is one of the sheets, or unknown", open_sheet, _seeds_open_sheet, 16384),
    _target("record", record, _seeds_record),
    _target("record_inside", resealed, lambda: map(msgspec.json.encode, _records())),
)
