"""The packages of `package-lock.json`: downloaded, verified, cached and unpacked."""

from __future__ import annotations

import base64
import hashlib
import http.client
import json
import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
from collections.abc import Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from frontend.npmrc import read_settings

HERE = Path(__file__).parent
LOCK = HERE / "package-lock.json"
TIMEOUT_S = 20
"""Time that a registry may stay silent."""
NPM_TIMEOUT_S = 300
CONNECTIONS = 6

_CPUS = {"x86_64": "x64", "amd64": "x64", "aarch64": "arm64", "armv7l": "arm", "ppc64le": "ppc64"}
CPU = _CPUS.get(platform.machine().lower(), platform.machine().lower())
PLATFORM = f"{sys.platform}-{CPU}"
"""This machine, as the names of binary packages have it."""


class BuildError(Exception):
    """A package can't be obtained, or a tool failed."""


@dataclass(frozen=True)
class Package:
    """An entry of the lock file; `path` is its folder, such as `node_modules/fflate`."""

    path: str
    version: str
    integrity: str
    development: bool = False

    @property
    def name(self) -> str:
        return self.path.rpartition("node_modules/")[2]

    @property
    def tarball(self) -> Path:
        """The file in the cache, which has the layout of a registry."""
        return cache_directory() / self.name / "-" / f"{self.name.rpartition('/')[2]}-{self.version}.tgz"

    def matches(self, data: bytes) -> bool:
        return self.integrity == f"sha512-{base64.b64encode(hashlib.sha512(data).digest()).decode()}"


def cache_directory() -> Path:
    return Path(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")) / "javacluster-npm"


def locked_packages() -> list[Package]:
    """List the locked packages, without the binaries of other platforms."""
    libc = "glibc" if platform.libc_ver()[0] == "glibc" else "musl"
    here = {"os": sys.platform, "cpu": CPU, "libc": libc}
    return [
        Package(path, entry["version"], entry["integrity"], entry.get("dev", False))
        for path, entry in json.loads(LOCK.read_bytes())["packages"].items()
        if path and all(value in entry.get(key, [value]) for key, value in here.items())
    ]


def fetch(packages: Iterable[Package]) -> None:
    """Download the packages that the cache lacks: with npm if it is installed, else directly."""
    missing = [
        one for one in packages if not (one.tarball.is_file() and one.matches(one.tarball.read_bytes()))
    ]
    if not missing:
        return
    npm = shutil.which("npm")
    for package, data in zip(missing, _pack(npm, missing) if npm else _download(missing), strict=True):
        if not package.matches(data):
            raise BuildError(f"{package.name} {package.version} does not have the hash of the lock file")
        write_atomically(package.tarball, data)


def install(packages: Sequence[Package], directory: Path) -> None:
    """Unpack packages into `node_modules` of a directory. None of their scripts runs."""
    fetch(packages)
    for package in packages:
        with tarfile.open(package.tarball) as archive:
            for member in archive:
                parts = PurePosixPath(member.name).parts[1:]
                if member.isfile() and ".." not in parts and (content := archive.extractfile(member)):
                    file = directory.joinpath(package.path, *parts)
                    file.parent.mkdir(parents=True, exist_ok=True)
                    file.write_bytes(content.read())
                    file.chmod(0o755 if member.mode & 0o100 else 0o644)


def write_atomically(file: Path, data: bytes) -> None:
    """Write a file so that a concurrent build never reads a part of it."""
    file.parent.mkdir(parents=True, exist_ok=True)
    partial = file.with_name(f".{file.name}.{os.getpid()}")
    partial.write_bytes(data)
    partial.replace(file)


def _pack(npm: str, packages: Sequence[Package]) -> list[bytes]:
    command = [npm, "pack", "--ignore-scripts", "--loglevel=error", "--fetch-retries=0"]
    command += [f"--fetch-timeout={3000 * TIMEOUT_S}", *(f"{one.name}@{one.version}" for one in packages)]
    with tempfile.TemporaryDirectory() as directory:
        try:
            done = subprocess.run(
                command, cwd=directory, capture_output=True, text=True, timeout=NPM_TIMEOUT_S, check=False
            )
        except subprocess.TimeoutExpired as error:
            raise BuildError(f"`npm pack` took more than {NPM_TIMEOUT_S} s") from error
        if done.returncode:
            raise BuildError(f"`npm pack` failed:\n{done.stderr.strip()}")
        names = (f"{one.name.lstrip('@').replace('/', '-')}-{one.version}.tgz" for one in packages)
        return [Path(directory, name).read_bytes() for name in names]


def _download(packages: Sequence[Package]) -> list[bytes]:
    settings = read_settings(os.environ)

    def download(package: Package) -> bytes:
        try:
            request = settings.request(package.name, package.version)
            with settings.opener().open(request, timeout=TIMEOUT_S) as response:
                return bytes(response.read())
        except (OSError, ValueError, http.client.HTTPException) as error:
            raise BuildError(f"{package.name} can't be downloaded from the npm registry: {error}") from error

    with ThreadPoolExecutor(CONNECTIONS) as pool:  # after an error, `map` cancels the remaining downloads
        return list(pool.map(download, packages))
