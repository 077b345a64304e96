"""The files of a box for vagrant-libvirt, in its format for several disks."""

from __future__ import annotations

import json
from pathlib import Path

from scripts.boxes.disk import DISK_GIB, QEMU_IMG_REMEDY, needs_growing
from scripts.boxes.tools import require_tool, run_tool


def require_tools() -> None:
    require_tool("qemu-img", QEMU_IMG_REMEDY)


def write_box_files(disk: Path, seed: Path, architecture: str, content: Path) -> None:
    def run_qemu_img(*arguments: str | Path) -> None:
        remedy = f"check the free space in {content.parents[1]}"
        run_tool("qemu-img", *arguments, failure="qemu-img can't convert the image", remedy=remedy)

    disks = {"box.img": disk, "seed.img": seed}
    for name, raw in disks.items():
        run_qemu_img("convert", "-f", "raw", "-O", "qcow2", raw, content / name)
    if needs_growing(disk):
        run_qemu_img("resize", "-f", "qcow2", content / "box.img", f"{DISK_GIB}G")
    metadata = {
        "provider": "libvirt",
        "architecture": architecture,
        "disks": [{"path": name} for name in disks],
    }
    (content / "metadata.json").write_text(json.dumps(metadata))
