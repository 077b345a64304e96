"""The command that the Vagrantfile runs. The box file appears complete, or not at all."""

from __future__ import annotations

import argparse
import signal
import sys
import tarfile
import tempfile
from pathlib import Path

from scripts.boxes import libvirt, virtualbox
from scripts.boxes.disk import unpack_disk
from scripts.boxes.download import DEBIAN_IMAGES, fetch_image, locate_debian_image
from scripts.boxes.seed import build_seed, find_iso_tool
from scripts.boxes.tools import BoxError

PROVIDERS = {"libvirt": libvirt, "virtualbox": virtualbox}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="python3 -m scripts.boxes", description="Build a box from a cloud image."
    )
    parser.add_argument("box", type=Path, help="the file to write")
    parser.add_argument("--provider", required=True, choices=PROVIDERS)
    parser.add_argument("--architecture", required=True, choices=["amd64", "arm64"])
    parser.add_argument("--public-key", required=True, type=Path, help="SSH keys of the user vagrant")
    parser.add_argument("--debian", default="12", help="release number")
    parser.add_argument("--mirror", default="", help=f"a copy of {DEBIAN_IMAGES}")
    parser.add_argument("--image", default="", help="URL or path of another image")
    parser.add_argument("--sha512", default="", help="the image's checksum")
    return parser.parse_args()


def build_box(options: argparse.Namespace) -> None:
    provider = PROVIDERS[options.provider]
    # Before the download, which takes minutes.
    provider.require_tools()
    find_iso_tool()
    mirror = options.mirror or DEBIAN_IMAGES
    source = options.image or locate_debian_image(mirror, options.debian, options.architecture)
    box = options.box.resolve()
    box.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=f"{box.name}.", dir=box.parent) as directory:
        work = Path(directory)
        image = fetch_image(source, options.sha512, work)
        print(f"Building the box for {options.provider}", flush=True)
        disk = unpack_disk(image, work)
        seed = build_seed(options.public_key.read_text(), work)
        content = work / "content"
        content.mkdir()
        provider.write_box_files(disk, seed, options.architecture, content)
        with tarfile.open(work / "box", "w") as archive:
            for file in sorted(content.iterdir()):
                archive.add(file, file.name)
        (work / "box").replace(box)


def main() -> None:
    options = parse_arguments()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the work directory is removed
    try:
        build_box(options)
    except BoxError as error:
        sys.exit(str(error))
    except OSError as error:
        sys.exit(f"can't build {options.box} ({error}): check the free disk space and the permissions")
    except KeyboardInterrupt:
        sys.exit("interrupted, and no box was built: run the command again")


if __name__ == "__main__":
    main()
