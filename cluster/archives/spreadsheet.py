"""The reader of untrusted spreadsheets: `.xlsx`, `.ods` and `.xls`.

A file of 1 KiB can repeat a cell for gigabytes, and calamine aborts its process if memory runs out. So this
file runs as a program of its own, within limits. It imports nothing of the package.
"""

from __future__ import annotations

import csv
import io
import subprocess
import sys
from contextlib import suppress

SIGNATURES = (b"PK\3\4", b"\xd0\xcf\x11\xe0")

_TIME_MAX_S = 30
_MEMORY_MAX = 512 << 20
_CSV_MAX = 32 << 20


def convert_to_csv(data: bytes) -> bytes | None:
    """Return the first visible sheet with cells; None if the file can't be read within the limits."""
    command = (sys.executable, "-P", __file__)
    try:
        return subprocess.run(
            command, input=data, capture_output=True, timeout=_TIME_MAX_S, check=True
        ).stdout
    except subprocess.SubprocessError:
        return None


def _main() -> None:
    from python_calamine import SheetVisibleEnum, load_workbook

    with suppress(ImportError, ValueError):  # Windows and macOS have no such limit
        import resource

        resource.setrlimit(resource.RLIMIT_AS, (_MEMORY_MAX, _MEMORY_MAX))
    book = load_workbook(io.BytesIO(sys.stdin.buffer.read()))
    names = (each.name for each in book.sheets_metadata if each.visible == SheetVisibleEnum.Visible)
    sheets = (book.get_sheet_by_name(name, load_merged_cells=False) for name in names)
    text = io.StringIO()
    for row in next(sheet for sheet in sheets if sheet.start).to_python(skip_empty_area=False):
        # Each number is a float, and an ID must not end in `.0`.
        csv.writer(text).writerow(f"{cell:.15g}" if isinstance(cell, float) else cell for cell in row)
        if text.tell() > _CSV_MAX:
            sys.exit(1)
    sys.stdout.buffer.write(text.getvalue().encode("utf-8-sig"))


if __name__ == "__main__":
    _main()
