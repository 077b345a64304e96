"""The bundle of the web page's libraries, and their licences."""

from __future__ import annotations

import hashlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable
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

OUTPUT = HERE.parent / "cluster" / "gateway" / "pages" / "bundle"
SCRIPT = "libraries.js"
LICENCES = "licences.txt"
ENTRIES = (HERE / SCRIPT, HERE / "katex.js", HERE / "dagre.js")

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


def build(output: Path = OUTPUT) -> None:
    """Write the bundle, unless `output` has one from the same inputs."""
    inputs = b"".join(file.read_bytes() for file in (LOCK, *ENTRIES, Path(__file__)))
    banner = f"/*! Licences: {LICENCES}. Inputs: {hashlib.sha256(inputs).hexdigest()} */"
    script = output / SCRIPT
    if script.is_file() and script.read_bytes().startswith(banner.encode()):
        return
    script.unlink(missing_ok=True)  # if this build fails, an outdated bundle would break the page
    packages = bundle_packages()
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        install(packages, directory)
        for entry in ENTRIES:
            shutil.copy(entry, directory)
        options = ("--format=esm", "--target=es2022", f"--banner:js={banner}")
        contents = {
            LICENCES: _licences(packages, directory).encode(),
            "katex.css": _run_esbuild(directory, *_KATEX_STYLES),
            "katex.js": _run_esbuild(directory, "katex.js", *options),
            "dagre.js": _run_esbuild(directory, "dagre.js", *options),
            SCRIPT: _run_esbuild(directory, SCRIPT, *options),  # last, as it marks the bundle as complete
        }
    for file, content in contents.items():
        write_atomically(output / file, content)


def _run_esbuild(directory: Path, *arguments: str) -> bytes:
    binary = "esbuild.exe" if sys.platform == "win32" else "bin/esbuild"
    command = [str(directory / "node_modules" / "@esbuild" / PLATFORM / binary), "--bundle", "--minify"]
    done = subprocess.run([*command, *arguments], cwd=directory, capture_output=True, check=False)
    if done.returncode:
        raise BuildError(f"esbuild failed:\n{done.stderr.decode(errors='replace')}")
    return done.stdout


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
