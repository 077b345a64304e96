"""Archives for tests: valid ones, damaged ones, and ones whose headers lie."""

from __future__ import annotations

import io
import struct
import tarfile
import zipfile

METHODS = (zipfile.ZIP_STORED, zipfile.ZIP_DEFLATED, zipfile.ZIP_BZIP2, zipfile.ZIP_LZMA)

_FIELDS = {"flags": (8, "<H"), "method": (10, "<H"), "compressed": (20, "<I"), "size": (24, "<I")}


def zip_bytes(files, method=zipfile.ZIP_STORED):
    written = io.BytesIO()
    with zipfile.ZipFile(written, "w") as archive:
        for name, data in files.items():
            archive.writestr(zipfile.ZipInfo(name) if isinstance(name, str) else name, data, method)
    return written.getvalue()


def with_record(data, **fields):
    """Overwrite fields of the first directory record."""
    changed = bytearray(data)
    for name, value in fields.items():
        offset, layout = _FIELDS[name]
        struct.pack_into(layout, changed, data.index(b"PK\1\2") + offset, value)
    return bytes(changed)


def with_content(data, offset, replacement):
    """Overwrite compressed bytes of the first member."""
    start = 30 + sum(struct.unpack_from("<HH", data, 26)) + offset
    return data[:start] + replacement + data[start + len(replacement) :]


def tar_bytes(files, compression=""):
    """Return a tar file. A key may be a `TarInfo`."""
    written = io.BytesIO()
    with tarfile.open(fileobj=written, mode=f"w:{compression}") as archive:
        for name, data in files.items():
            content = data.encode() if isinstance(data, str) else data
            info = tarfile.TarInfo(name) if isinstance(name, str) else name
            info.size = len(content)
            archive.addfile(info, io.BytesIO(content))
    return written.getvalue()
