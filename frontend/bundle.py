"""The bundles of the web pages and their libraries, and the licences."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path

from frontend.packages import (
    HERE,
    LOCK,
    PLATFORM,
    BuildError,
    Package,
    install,
    locked_packages,
    write_atomically,
)
from frontend.pages import bundle_pages

OUTPUT = HERE.parent / "cluster" / "gateway" / "pages" / "bundle"
LICENCES = "licences.txt"
ENTRIES = (HERE / "libraries.js", HERE / "katex.js", HERE / "dagre.js")
PAGE_PACKAGES = tuple(
    package
    for package in ("gateway", "teaching/exercise_server")
    if (HERE.parent / "cluster" / package).is_dir()
)
"""The packages of `cluster` that have pages and routes. A source tree may lack teaching."""
TARGETS = "safari16.4,firefox115,chrome117"

_KATEX_STYLES = (
    "node_modules/katex/dist/katex.min.css",
    "--loader:.woff2=dataurl",
    # These two formats are for browsers before 2017.
    "--loader:.woff=empty",
    "--loader:.ttf=empty",
)

WARNING = """\
warning: the web page will have a plain text area instead of its editor: {error}
Set NPM_CONFIG_REGISTRY or ~/.npmrc to an npm registry that this machine reaches, and install again.
"""


def bundle_packages() -> list[Package]:
    """List the libraries, and the bundler."""
    return [package for package in locked_packages() if not package.development]


def list_sources() -> dict[Path, str]:
    """List the pages' own files, each with its package."""
    return {
        file: Path(package).name
        for package in PAGE_PACKAGES
        for file in sorted((HERE.parent / "cluster" / package / "pages").rglob("[!.]*"))
        if file.suffix in {".js", ".css", ".html"} and OUTPUT not in file.parents
    }


def build(output: Path = OUTPUT) -> None:
    """Write the bundles, unless `output` has those of the same inputs."""
    sources = list_sources()
    inputs = (LOCK, *ENTRIES, Path(__file__), HERE / "pages.py", *sources)
    digest = hashlib.sha256(b"".join(file.name.encode() + file.read_bytes() for file in inputs))
    stamp = f"Inputs: {digest.hexdigest()}\n".encode()
    stamped = output / LICENCES
    if stamped.is_file() and stamped.read_bytes().endswith(stamp):
        return
    try:
        contents = _bundle(sources)
    except (BuildError, OSError):
        shutil.rmtree(output, ignore_errors=True)  # outdated bundles would hide the sources
        raise
    stamped.unlink(missing_ok=True)
    for file in output.rglob("[!.]*"):
        if file.is_file() and file.relative_to(output).as_posix() not in contents:
            file.unlink(missing_ok=True)
    licences = contents.pop(LICENCES)
    for name, content in contents.items():
        write_atomically(output / name, content.encode())
    write_atomically(stamped, f"{licences}\n".encode() + stamp)  # last, as it marks the bundles as complete


def _bundle(sources: Mapping[Path, str]) -> dict[str, str]:
    """Return the files of the output folder. The pages have a folder for each package."""
    packages = bundle_packages()
    with tempfile.TemporaryDirectory() as temporary:
        directory = Path(temporary)
        install(packages, directory)
        for file in (*ENTRIES, *sources):
            shutil.copy(file, directory)
        bundle = partial(_run_esbuild, directory)
        on_demand = {
            "katex.css": bundle(*_KATEX_STYLES),
            "katex.js": bundle("katex.js"),
            "dagre.js": bundle("dagre.js"),
        }
        pages = bundle_pages(directory, on_demand, bundle)
        folders = {file.name: package for file, package in sources.items()}
        return {
            LICENCES: _licences(packages, directory),
            **on_demand,
            **{f"{folders[name]}/{name}": content for name, content in pages.items()},
        }


def _run_esbuild(directory: Path, *arguments: str) -> str:
    binary = "esbuild.exe" if sys.platform == "win32" else "bin/esbuild"
    command = [str(directory / "node_modules" / "@esbuild" / PLATFORM / binary), "--bundle", "--minify"]
    command += ["--format=esm", f"--target={TARGETS}", f"--banner:js=/*! Licences: {LICENCES} */"]
    done = subprocess.run([*command, *arguments], cwd=directory, capture_output=True, check=False)
    if done.returncode:
        raise BuildError(f"esbuild failed:\n{done.stderr.decode(errors='replace')}")
    return done.stdout.decode()


def build_or_warn(output: Path = OUTPUT) -> None:
    """Write the bundle if that is possible: a cluster works without it."""
    try:
        build(output)
    except (BuildError, OSError) as error:
        sys.stderr.write(WARNING.format(error=error))


def _licences(packages: Iterable[Package], directory: Path) -> str:
    parts = ["The web page of javacluster includes these packages.\n"]
    for package in packages:
        if package.name.lstrip("@").partition("/")[0] == "esbuild":
            continue
        file = min((directory / package.path).glob("LICEN[SC]E*"), default=None)
        if file is None:
            raise BuildError(f"{package.name} has no licence file")
        parts.append(f"=== {package.name} {package.version} ===\n\n{file.read_text(encoding='utf-8')}")
    return "\n".join(parts)
