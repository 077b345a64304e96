"""The reader of untrusted spreadsheets: `.xlsx`, `.ods` and `.xls`.

A file of 1 KiB can repeat a cell for gigabytes, and calamine aborts its process if memory runs out. So
`read_sheets` is only for a process that has limits and may die, such as a gateway's sealed reader. All other
processes call `read_sheets_in_child`, which runs this file as a program. It imports nothing of the package.
"""

from __future__ import annotations

import csv
import io
import json
import struct
import subprocess
import sys
import zipfile
from contextlib import suppress
from decimal import Decimal
from typing import TYPE_CHECKING, NamedTuple
from xml.etree import ElementTree

if TYPE_CHECKING:
    from python_calamine import CalamineSheet

_ZIP_SIGNATURE = b"PK\3\4"
SIGNATURES = (_ZIP_SIGNATURE, b"\xd0\xcf\x11\xe0")

_TIME_MAX_S = 30
_MEMORY_MAX = 512 << 20
_CSV_MAX = 32 << 20

_WINDOW_RECORD = 0x003D
"""`Window1` of [MS-XLS]. Its sixth number, `itabCur`, is the position of the open sheet."""


class Sheet(NamedTuple):
    """A visible sheet. `text` has its cells as CSV, or is empty if they were not read."""

    name: str
    text: str = ""


def read_sheets(data: bytes, reads_all: bool) -> list[Sheet]:
    """Return the visible sheets, first the one that was open when the file was saved.

    Leading sheets without cells are left out. Unless `reads_all` is set, only the first sheet has its text,
    because the others may be far larger. The result is empty if the file is damaged, locked or too large.
    """
    from python_calamine import SheetVisibleEnum, load_workbook

    sheets: list[Sheet] = []
    room = _CSV_MAX
    try:
        book = load_workbook(io.BytesIO(data))
        opened = find_open_sheet(data, book.sheet_names)
        names = [each.name for each in book.sheets_metadata if each.visible == SheetVisibleEnum.Visible]
        for name in sorted(names, key=lambda each: each != opened):
            if sheets and not reads_all:
                sheets.append(Sheet(name))
            elif text := _write_csv(book.get_sheet_by_name(name, load_merged_cells=False), room):
                sheets.append(Sheet(name, text))
                room -= len(text)
    except (KeyboardInterrupt, SystemExit):
        raise
    except BaseException:  # a panic of calamine is no `Exception`, and its class can't be imported
        return []
    return sheets


def read_sheets_in_child(data: bytes, reads_all: bool) -> list[Sheet]:
    """Call `read_sheets` in another process, with limits on its time and memory."""
    command = (sys.executable, "-P", __file__, *(["--all"] if reads_all else []))
    try:
        ran = subprocess.run(command, input=data, capture_output=True, timeout=_TIME_MAX_S, check=True)
    except subprocess.SubprocessError:
        return []
    return [Sheet(*each) for each in json.loads(ran.stdout)]


def find_open_sheet(data: bytes, names: list[str]) -> str | None:
    """Return the sheet that was open when the file was saved, which calamine does not tell.

    `names` are all sheets, including the hidden ones. Returns None if the file names none of them.
    """
    # The cells may be readable although the saved view is damaged, in any of the many ways of these formats.
    with suppress(Exception):
        if not data.startswith(_ZIP_SIGNATURE):
            return names[_read_xls_position(data)]
        with zipfile.ZipFile(io.BytesIO(data)) as archive:
            if "content.xml" in archive.namelist():
                items = _read_xml(archive, "settings.xml").iterfind(".//{*}config-item")
                name = next(item.text for item in items if "ActiveTable" in item.attrib.values())
                return name if name in names else None
            links = _read_xml(archive, "_rels/.rels")
            path = next(link.attrib["Target"] for link in links if link.attrib["Type"].endswith("Document"))
            view = next(_read_xml(archive, path.lstrip("/")).iterfind(".//{*}workbookView"))
            return names[int(view.get("activeTab", 0))]
    return None


def _read_xml(archive: zipfile.ZipFile, path: str) -> ElementTree.Element:
    with archive.open(path) as file:
        return ElementTree.fromstring(file.read(_CSV_MAX))  # noqa: S314 (expat fetches nothing)


def _read_xls_position(data: bytes) -> int:
    from olefile import OleFileIO

    with OleFileIO(io.BytesIO(data)) as file:
        records = file.openstream("Workbook" if file.exists("Workbook") else "Book")
        while True:
            kind, length = struct.unpack("<HH", records.read(4))
            content = records.read(length)
            if kind == _WINDOW_RECORD:
                return int(struct.unpack_from("<6H", content)[5])


def _write_csv(sheet: CalamineSheet, length_max: int) -> str:
    """Keep the empty rows at the top, so that each row is the line with its number."""
    text = io.StringIO()
    writer = csv.writer(text)
    for row in sheet.to_python(skip_empty_area=False) if sheet.start else ():
        writer.writerow(_spell_number(cell) if isinstance(cell, float) else cell for cell in row)
        if text.tell() > length_max:
            raise ValueError("the sheet has too much text")
    return text.getvalue()


def _spell_number(number: float) -> str:
    """Each number is a float, but an ID must neither end in `.0` nor lose digits to an exponent."""
    return f"{Decimal(repr(number)):.0f}" if number.is_integer() else f"{number:.15g}"


def _main() -> None:
    with suppress(ImportError, ValueError):  # Windows and macOS have no such limit
        import resource

        resource.setrlimit(resource.RLIMIT_AS, (_MEMORY_MAX, _MEMORY_MAX))
    sheets = read_sheets(sys.stdin.buffer.read(), "--all" in sys.argv)
    sys.stdout.buffer.write(json.dumps(sheets, ensure_ascii=False).encode())


if __name__ == "__main__":
    _main()
