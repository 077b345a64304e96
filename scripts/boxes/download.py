"""Locates a disk image, downloads it and verifies its checksum."""

from __future__ import annotations

import hashlib
import re
from pathlib import Path
from urllib.parse import unquote, urlsplit, urlunsplit

from scripts.boxes.tools import BoxError, require_tool, run_tool

DEBIAN_IMAGES = "https://cloud.debian.org/images/cloud"
CODE_NAMES = {"12": "bookworm", "13": "trixie"}
CHECKSUMS = "SHA512SUMS"
CHECKSUMS_BYTES_MAX = 1 << 20
CONNECT_S = 30
STALL_S = 60
"""A download that receives nothing for this long has failed."""

_SHA512 = re.compile(r"[0-9a-fA-F]{128}")
_REMEDY = "check the network and retry, or set JAVACLUSTER_MIRROR or JAVACLUSTER_IMAGE"
_CHUNK_BYTES = 1 << 20


def locate_debian_image(mirror: str, debian: str, architecture: str) -> str:
    """Return the address of the newest `generic` image; `genericcloud` lacks VirtualBox's drivers."""
    if debian not in CODE_NAMES:
        known = " or ".join(CODE_NAMES)
        raise BoxError(f"there is no image for Debian {debian}: set debian to {known} in hosts.yml")
    return f"{mirror.rstrip('/')}/{CODE_NAMES[debian]}/latest/debian-{debian}-generic-{architecture}.tar.xz"


def fetch_image(source: str, sha512: str, work: Path) -> Path:
    """Return the image at `source`, a URL or a path, as a local file.

    It must match `sha512`, or else its line in the SHA512SUMS beside it. Only a path may have neither.
    """
    if sha512 and not _SHA512.fullmatch(sha512):
        raise BoxError("JAVACLUSTER_SHA512 is not a SHA-512 checksum: set it to 128 hexadecimal digits")
    if "://" in source:
        try:
            urlsplit(source)
        except ValueError as error:
            raise BoxError(
                f"the image's URL is invalid ({error}): correct JAVACLUSTER_IMAGE or JAVACLUSTER_MIRROR"
            ) from error
        sha512 = sha512 or _fetch_checksum(source, work)
        image = work / "download"
        print(f"Downloading {_redact(source)}", flush=True)
        _download(source, image)
    else:
        image = Path(source)
        if not image.is_file():
            raise BoxError(f"there is no file {image}: correct JAVACLUSTER_IMAGE or JAVACLUSTER_MIRROR")
        checksums = image.with_name(CHECKSUMS)
        if not sha512 and checksums.is_file():
            sha512 = _find_checksum(checksums, image.name, str(checksums))
    if sha512 and _hash_file(image) != sha512.lower():
        raise BoxError(
            f"{_redact(source)} does not match its SHA-512 checksum: retry, as the image may have been "
            "replaced meanwhile, or check JAVACLUSTER_MIRROR, JAVACLUSTER_IMAGE and JAVACLUSTER_SHA512"
        )
    return image


def _fetch_checksum(image_url: str, work: Path) -> str:
    parts = urlsplit(image_url)
    directory, _, name = parts.path.rpartition("/")
    url = urlunsplit(parts._replace(path=f"{directory}/{CHECKSUMS}", query=""))
    remedy = f"{_REMEDY}, or give the checksum in JAVACLUSTER_SHA512"
    _download(url, work / CHECKSUMS, "--max-filesize", str(CHECKSUMS_BYTES_MAX), remedy=remedy)
    return _find_checksum(work / CHECKSUMS, unquote(name), _redact(url))


def _find_checksum(checksums: Path, name: str, origin: str) -> str:
    for line in checksums.read_text(encoding="utf-8-sig", errors="replace").splitlines():
        digest, _, listed = line.partition(" ")
        if listed.strip().removeprefix("*") == name and _SHA512.fullmatch(digest):
            return digest
    raise BoxError(
        f"{origin} has no checksum for {name}: use another JAVACLUSTER_MIRROR, or set JAVACLUSTER_IMAGE "
        "and JAVACLUSTER_SHA512"
    )


def _download(url: str, target: Path, *options: str, remedy: str = _REMEDY) -> None:
    """Download with curl, which Vagrant needs too, so that its proxy and certificate settings apply."""
    require_tool("curl", "install the package curl")
    # Debian does not sign the checksums of these images: only TLS protects them.
    redirects = "=https" if url.lower().startswith("https:") else "=http,https"
    command = ["curl", "--fail", "--silent", "--show-error", "--globoff", "--location"]
    command += ["--proto", "=http,https,file", "--proto-redir", redirects]
    command += ["--connect-timeout", str(CONNECT_S), "--speed-limit", "1", "--speed-time", str(STALL_S)]
    command += [*options, "--output", str(target), "--url", url]
    run_tool(
        *command,
        failure=f"can't download {_redact(url)}",
        remedy=remedy,
    )


def _redact(source: str) -> str:
    """Leave out the password and the query of a URL, which may be credentials."""
    if "://" not in source:
        return source
    parts = urlsplit(source)
    return urlunsplit(parts._replace(netloc=parts.netloc.rpartition("@")[2], query=""))


def _hash_file(path: Path) -> str:
    digest = hashlib.sha512()
    with path.open("rb") as file:
        while chunk := file.read(_CHUNK_BYTES):
            digest.update(chunk)
    return digest.hexdigest()
