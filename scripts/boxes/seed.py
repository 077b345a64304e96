"""Builds the box's second disk, from which cloud-init creates Vagrant's user (the NoCloud data source).

A second disk leaves Debian's image unchanged, so the controller needs neither root nor tools for ext4.
"""

from __future__ import annotations

import json
import os
import shutil
from pathlib import Path

from scripts.boxes.tools import BoxError, run_tool

LABEL = "cidata"
_MKISOFS = ("-joliet", "-rock", "-volid", LABEL)
ISO_TOOLS = {
    "xorriso": ("-as", "mkisofs", *_MKISOFS),
    "genisoimage": _MKISOFS,
    "mkisofs": _MKISOFS,
    "hdiutil": ("makehybrid", "-iso", "-joliet", "-default-volume-name", LABEL),  # part of macOS
}
_MIB = 1 << 20


def find_iso_tool() -> str:
    for name in ISO_TOOLS:
        if shutil.which(name):
            return name
    raise BoxError("xorriso is missing: install the package xorriso")


def build_seed(public_keys: str, work: Path) -> Path:
    user = {
        "name": "vagrant",
        "shell": "/bin/bash",
        "sudo": "ALL=(ALL) NOPASSWD:ALL",
        "lock_passwd": True,
        "ssh_authorized_keys": [line for line in public_keys.splitlines() if line.strip()],
    }
    settings = {
        "users": [user],
        "ssh_pwauth": False,
        "locale": False,
        "preserve_hostname": True,  # Vagrant sets it, and a reboot must not undo that
        "apt": {"preserve_sources_list": True},  # cloud-init would rewrite them while Ansible runs apt
    }
    files = work / "seed"
    files.mkdir()
    (files / "user-data").write_text(f"#cloud-config\n{json.dumps(settings, indent=2)}\n")
    # All machines may share the id: cloud-init only compares it with the one on their own disk.
    (files / "meta-data").write_text("instance-id: javacluster\n")
    seed = work / "seed.iso"
    tool = find_iso_tool()
    run_tool(
        tool,
        *ISO_TOOLS[tool],
        "-o",
        str(seed),
        str(files),
        failure=f"{tool} can't write the cloud-init disk",
        remedy=f"check the free space in {work.parent}",
    )
    os.truncate(seed, -(-seed.stat().st_size // _MIB) * _MIB)  # VirtualBox allocates disks in MiB
    return seed
