"""Turns an image into the raw disk from which each provider's format is converted."""

from __future__ import annotations

import lzma
import os
import tarfile
import zlib
from pathlib import Path
from typing import IO

from scripts.boxes.tools import BoxError, require_tool, run_tool

DISK_GIB = 20
"""Debian's image has 3 GiB, too little for JDKs and releases. It grows its file system at boot."""
QEMU_IMG_REMEDY = "install the package qemu-utils (Debian, Ubuntu), qemu-img (Fedora) or qemu (Homebrew)"

_REMEDY = "set JAVACLUSTER_IMAGE to a cloud image: qcow2, raw, or disk.raw in a tar archive"
_QCOW2_MAGIC = b"QFI\xfb"
_BOOT_SIGNATURE = b"\x55\xaa"
_SECTOR_BYTES = 512
_ZEROS = bytes(1 << 20)


def unpack_disk(image: Path, work: Path) -> Path:
    """Return the image as a raw disk. Its content decides the format, not its name."""
    disk = work / "disk.raw"
    sector = _read_first_sector(image)
    if sector.startswith(_QCOW2_MAGIC):
        require_tool("qemu-img", QEMU_IMG_REMEDY)
        convert = ("qemu-img", "convert", "-f", "qcow2", "-O", "raw", image, disk)
        run_tool(*convert, failure="can't read the image", remedy=_REMEDY)
    elif sector.endswith(_BOOT_SIGNATURE):
        disk = image
    else:
        _extract_disk(image, disk)
    if not _read_first_sector(disk).endswith(_BOOT_SIGNATURE):
        raise BoxError(f"the image has no partition table: {_REMEDY}")
    return disk


def needs_growing(disk: Path) -> bool:
    return disk.stat().st_size < DISK_GIB << 30


def _read_first_sector(path: Path) -> bytes:
    with path.open("rb") as file:
        return file.read(_SECTOR_BYTES)


def _extract_disk(image: Path, disk: Path) -> None:
    try:
        with tarfile.open(image) as archive:
            for member in archive:
                content = archive.extractfile(member) if member.isfile() else None
                if content is not None and Path(member.name).name == disk.name:
                    _write_sparse(content, disk)
                    return
    except (tarfile.TarError, lzma.LZMAError, zlib.error, EOFError) as error:
        raise BoxError(f"the image is damaged or has an unknown format: {_REMEDY}") from error
    raise BoxError(f"the archive has no {disk.name}: {_REMEDY}")


def _write_sparse(content: IO[bytes], disk: Path) -> None:
    with disk.open("wb") as file:
        while chunk := content.read(len(_ZEROS)):
            if chunk == _ZEROS:
                file.seek(len(chunk), os.SEEK_CUR)
            else:
                file.write(chunk)
        file.truncate()
