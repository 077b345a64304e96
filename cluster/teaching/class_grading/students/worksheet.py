"""Finds the columns of Moodle's grading worksheet, in any language.

Moodle writes them in this order, and those in brackets only for some assignments:

    identifier, [name, email, ...], status, [three dates], [group], [marker], grade, maximum or scale,
    [workflow state], grade can be changed, submitted at, [online text], graded at, [feedback]

The cells show where each column is. Headings are the fallback for a worksheet that was rearranged.
"""

from __future__ import annotations

import re
import unicodedata
from collections.abc import Callable, Sequence

import attrs

from cluster.teaching.class_grading.students.table import Row

_PARTICIPANT = re.compile(r"(\D+)(\d+)")
_LABELS = frozenset({"Participant", "Teilnehmer/in"})
"""Starts of identifiers that prove a worksheet even if a teacher has deleted columns."""

_NUMBER = re.compile(r"\d+(?:[.,\u066b]\d+)?")
_TIME = re.compile(r"-|(?=.{8,100}\Z).*\d\D{1,3}\d\d.*")
_SCALE_ITEMS = re.compile(r"\S(?:   |\n)\s*\S")

_FEEDBACK = re.compile("feedback|comment|kommentar|comentari|反馈|回饋|フィードバック|отзыв")
_GROUP = re.compile("group|gruppe|groupe|grupo|gruppo|groep|grupa|小组|群組|グループ|группа")
_GRADE = re.compile("grade|bewertung|note|calificación|nota|valutazione|cijfer|成绩|成績|評点|оценка")
_MAXIMUM = re.compile("ma[xs]s?im|máxim|bestwert|höchst|最高|最大|максим")
_SCALE = re.compile("scale|skala|barème|escala|scala|schaal|量表|шкала")
_STATUS = re.compile("status|statut|estado|stato|状态|狀態|ステータス|статус")
_CHANGEABLE = re.compile("can be changed|kann geändert|peut être modifiée")
_NO = re.compile("no|nein|non|nee|nie|não|nu|ne|nej|nei|ei|nem|hayır|нет|ні|не|όχι|لا|לא|否|いいえ|아니오")  # noqa: RUF001


@attrs.frozen
class Columns:
    """The index of each column; None if the worksheet lacks it.

    Attributes:
        group: known by its heading.
        possible_groups: where the groups would be if their heading is in an unknown language.
        has_scale: Moodle expects the items of a scale instead of points.
    """

    identifier: int
    grade: int
    name: int | None
    status: int | None
    group: int | None
    possible_groups: tuple[int, ...]
    maximum: int | None
    changeable: int | None
    submitted_at: int | None
    graded_at: int | None
    feedback: int | None
    has_scale: bool

    def is_participant(self, row: Row) -> bool:
        """Whether a row is Moodle's, and not a total or a note that someone added."""
        return _PARTICIPANT.fullmatch(row[self.identifier].strip()) is not None

    def is_locked(self, row: Row) -> bool:
        """Whether the row's grade is locked or overridden in Moodle's gradebook."""
        return self.changeable is not None and bool(_NO.fullmatch(row[self.changeable].strip().lower()))

    def describe_status(self, row: Row) -> str:
        """Return what is unusual about a submission, in Moodle's words; empty if nothing is.

        Translations put `not submitted` into brackets, and lateness and extensions contain numbers.
        """
        if self.status is None:
            return ""
        parts = [part.strip(" -") for part in row[self.status].split(" - ")]
        is_missing = self.submitted_at is not None and row[self.submitted_at].strip() == "-"
        unusual = (
            part
            for at, part in enumerate(parts)
            if re.search(r"[\d(\uff08]|\AReopened\Z", part) or (is_missing and not at)
        )
        return ", ".join(unusual)


def find_columns(header: Row, rows: Sequence[Row]) -> Columns | None:
    """Return the columns of a worksheet; None if the table cannot be one. See `is_worksheet`."""
    names = [unicodedata.normalize("NFKC", name).casefold() for name in header]
    identifiers = [
        at for at, name in enumerate(names) if _has_identifiers(rows, at) and not _GROUP.fullmatch(name)
    ]
    if not identifiers:
        return None
    identifier = min(identifiers, key=lambda at: (not names[at].startswith("id") or "num" in names[at], at))
    rows = [row for row in rows if _PARTICIPANT.fullmatch(row[identifier].strip())]
    cells = [[row[at].strip() for row in rows] for at in range(len(names))]
    times = [at for at, column in enumerate(cells) if all(map(_TIME.fullmatch, column))]
    grade, maximum, graded_at = _find_by_cells(cells, times) or _find_by_headings(names)
    if grade is None:
        return None
    has_scale = _find(names, _SCALE.fullmatch) is not None or (
        maximum is not None and bool(_SCALE_ITEMS.search(cells[maximum][0]))
    )
    status = next((at for at in range(grade) if all(cell.endswith(" -") for cell in cells[at])), None)
    status = _find(names, _STATUS.fullmatch) if status is None else status
    group = _find(names, _GROUP.fullmatch)
    name = identifier + 1 if identifier + 1 < len(names) else identifier - 1
    is_name = name not in {status, group, grade} and any(cell and "@" not in cell for cell in cells[name])
    submitted_at = next((at for at in times if grade < at < (graded_at or 0)), None)
    feedback = _find(names, _FEEDBACK.search)
    if feedback is None and graded_at is not None and grade < graded_at < len(names) - 1:
        feedback = graded_at + 1
    return Columns(
        identifier=identifier,
        grade=grade,
        name=name if is_name else None,
        status=status,
        group=group,
        possible_groups=tuple(range(max(grade - 2, (status or identifier + 1) + 1), grade)),
        maximum=maximum,
        changeable=_find(names, _CHANGEABLE.search) or (submitted_at and submitted_at - 1),
        submitted_at=submitted_at,
        graded_at=graded_at,
        feedback=feedback,
        has_scale=has_scale,
    )


def is_worksheet(columns: Columns, rows: Sequence[Row]) -> bool:
    """Whether a table has all that Moodle's import needs: a teacher's list may have IDs and grades too."""
    participants = [row for row in rows if columns.is_participant(row)]
    if participants[0][columns.identifier].strip().rstrip("0123456789 ") in _LABELS:
        return True
    times = [] if columns.graded_at is None else [row[columns.graded_at].strip() for row in participants]
    return 2 * sum(bool(_TIME.fullmatch(cell)) for cell in times) > len(participants)


def _find_by_cells(cells: Sequence[Row], times: Sequence[int]) -> tuple[int, int, int] | None:
    """Return the columns of the grade, its maximum or scale, and the time of grading."""
    for maximum in range(2, len(cells)):
        first = cells[maximum][0]
        is_number = all(map(_NUMBER.fullmatch, [first, *filter(None, cells[maximum - 1])]))
        if len({*cells[maximum]}) > 1 or not (is_number or _SCALE_ITEMS.search(first)):
            continue
        later = [at for at in times if at > maximum]
        is_followed = len(later) > 1 and later[0] - maximum in {2, 3}
        if is_followed and all(cell and not _NUMBER.fullmatch(cell) for cell in cells[maximum + 1]):
            return maximum - 1, maximum, later[1]
    return None


def _find_by_headings(names: Sequence[str]) -> tuple[int | None, int | None, int | None]:
    """Return the same columns as `_find_by_cells`."""
    # The grade's column is the only one that another names, as in `Last modified (grade)`.
    bracketed = {inner: at for at, name in enumerate(names) for inner in re.findall(r"\(([^()]+)\)", name)}
    grade = _find(names, bracketed.__contains__)
    maximum = _find(names, _MAXIMUM.search)
    if grade is None:
        return None if maximum is None else _find(names, _GRADE.fullmatch), maximum, None
    if maximum is None and grade + 1 < len(names):
        maximum = grade + 1
    return grade, maximum, bracketed[names[grade]]


def _has_identifiers(rows: Sequence[Row], column: int) -> bool:
    """Whether at least half of the cells are one word followed by a unique number, as in `Participant 12`."""
    matches = [match for row in rows if (match := _PARTICIPANT.fullmatch(row[column].strip()))]
    is_uniform = len({match[1] for match in matches}) == 1
    return is_uniform and 2 * len({match[2] for match in matches}) >= len(rows)


def _find(names: Sequence[str], matches: Callable[[str], object]) -> int | None:
    return next((at for at, name in enumerate(names) if matches(name)), None)
