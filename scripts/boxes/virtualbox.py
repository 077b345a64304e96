"""The files of a box for VirtualBox. It exports a temporary VM, so that the OVF fits its version."""

from __future__ import annotations

import json
import uuid
from contextlib import suppress
from pathlib import Path

from scripts.boxes.disk import DISK_GIB, needs_growing
from scripts.boxes.tools import BoxError, require_tool, run_tool

# VirtualBox 7.0 has no option for the platform, and no Arm guests. Debian's arm64 image boots only by UEFI.
_PLATFORM = {
    "amd64": ("--ostype", "Debian_64"),
    "arm64": ("--platform-architecture", "arm", "--ostype", "Debian12_arm64"),
}
_HARDWARE = {
    "amd64": ("--ioapic", "on", "--rtcuseutc", "on", "--graphicscontroller", "vmsvga"),
    "arm64": ("--chipset", "armv8virtual", "--firmware", "efi", "--graphicscontroller", "qemuramfb"),
}
_ARM_INPUT = ("--usb-xhci", "on", "--keyboard", "usb", "--mouse", "usb")  # Arm has no PS/2 ports
_CONTROLLER = {
    "amd64": ("--add", "sata", "--controller", "IntelAhci"),
    "arm64": ("--add", "virtio", "--controller", "VirtIO"),
}


def require_tools() -> None:
    require_tool("VBoxManage", "install VirtualBox, and put VBoxManage on the PATH")


def write_box_files(disk: Path, seed: Path, architecture: str, content: Path) -> None:
    work = content.parent
    name = f"javacluster-box-{uuid.uuid4().hex[:8]}"
    media = {work / "disk.vdi": disk, work / "seed.vdi": seed}
    try:
        for medium, raw in media.items():
            _manage("convertfromraw", raw, medium, "--format", "VDI")
        if needs_growing(disk):
            _manage("modifymedium", "disk", work / "disk.vdi", "--resize", str(DISK_GIB * 1024))
        _manage("createvm", "--name", name, *_PLATFORM[architecture], "--basefolder", work, "--register")
        settings = list(_HARDWARE[architecture])
        if architecture == "arm64":
            settings += _ARM_INPUT
        settings += ["--memory", "1024", "--vram", "16", "--nic1", "nat", "--nictype1", "82540EM"]
        settings += ["--boot1", "disk", "--boot2", "none", "--boot3", "none", "--boot4", "none"]
        _manage("modifyvm", name, *settings)
        _manage("storagectl", name, "--name", "disks", *_CONTROLLER[architecture], "--portcount", "2")
        for port, medium in enumerate(media):
            location = ("--storagectl", "disks", "--port", str(port), "--device", "0")
            _manage("storageattach", name, *location, "--type", "hdd", "--medium", medium)
        _manage("export", name, "--output", content / "box.ovf")
    finally:
        # After a failure, any of them may be registered. What is not makes its command fail.
        with suppress(BoxError):
            _manage("unregistervm", name, "--delete")
        for medium in filter(Path.exists, media):
            with suppress(BoxError):
                _manage("closemedium", "disk", medium, "--delete")
    metadata = {"provider": "virtualbox", "architecture": architecture}
    (content / "metadata.json").write_text(json.dumps(metadata))


def _manage(command: str, *arguments: str | Path) -> None:
    run_tool(
        "VBoxManage",
        command,
        *arguments,
        failure=f"VBoxManage {command} failed",
        remedy="check the free disk space, update VirtualBox, or set JAVACLUSTER_BOX to a box of your own",
    )
