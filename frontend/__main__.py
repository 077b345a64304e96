"""Commands for the web page's JavaScript. Only `lint` and `format` need Node."""

from __future__ import annotations

import argparse
import shutil
import subprocess
import sys
from pathlib import Path

from frontend.bundle import PAGE_PACKAGES, build, build_or_warn, bundle_packages
from frontend.packages import HERE, LOCK, BuildError, cache_directory, fetch, install, locked_packages

MODULES = HERE / "node_modules"
SOURCES = (
    *(f"cluster/{package}/pages" for package in PAGE_PACKAGES),
    "frontend/libraries.js",
    "frontend/katex.js",
    "frontend/dagre.js",
)


def install_tools() -> None:
    """Unpack all locked packages next to the lock file, where the type checker looks for them."""
    stamp = MODULES / ".installed-lock.json"
    if not stamp.is_file() or stamp.read_bytes() != LOCK.read_bytes():
        shutil.rmtree(MODULES, ignore_errors=True)
        install(locked_packages(), HERE)
        shutil.copy(LOCK, stamp)


def check(*options: str) -> int:
    """Run Biome with these options, and TypeScript's checker; return the exit status."""
    from frontend import http_types  # imports the gateway, which the other commands do without

    install_tools()
    http_types.generate(MODULES)
    (biome,) = MODULES.glob("@biomejs/cli-*/biome")
    (tsc,) = MODULES.glob("@typescript/typescript-*/lib/tsc")
    commands: list[list[str | Path]] = [
        [
            biome,
            "check",
            f"--config-path={HERE / 'biome-settings.json'}",
            "--error-on-warnings",
            *options,
            *SOURCES,
        ],
        [tsc, "--project", HERE],
    ]
    return max(subprocess.run(command, cwd=HERE.parent, check=False).returncode for command in commands)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m frontend", description=__doc__)
    commands = parser.add_subparsers(dest="command", required=True)
    bundling = commands.add_parser("build", help="bundle the pages into cluster/gateway/pages/bundle")
    bundling.add_argument("--optional", action="store_true", help="only warn if that fails")
    mirroring = commands.add_parser("mirror", help="copy the bundle's packages into a folder, as a registry")
    mirroring.add_argument("folder", type=Path)
    commands.add_parser("lint", help="check style and types")
    commands.add_parser("format", help="format the sources, then check them")
    arguments = parser.parse_args()
    if arguments.command == "build":
        (build_or_warn if arguments.optional else build)()
    elif arguments.command == "mirror":
        fetch(packages := bundle_packages())
        for package in packages:
            file = arguments.folder / package.tarball.relative_to(cache_directory())
            file.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(package.tarball, file)
    else:
        return check("--write") if arguments.command == "format" else check()
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (BuildError, OSError) as error:
        sys.exit(f"error: {error}")
