"""Prints each part of the release tests with the hash of its inputs. Needs only the standard library.

python3 scripts/release_inputs.py PART...
"""

from __future__ import annotations

import ast
import fnmatch
import hashlib
import os
import subprocess
import sys
import tomllib
from collections.abc import Callable, Collection, Iterable, Mapping
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[1]
DECLARATIONS = ".ci/release-inputs.toml"
RESULTS = ".ci/release-results.txt"
SCENARIOS = "tests/hosts/scenarios.txt"
MODULES_COLUMN = 6

Declarations = Mapping[str, list[str]]
"""Patterns of files, by patterns of parts with spaces between them."""


class Inputs:
    """Decides which files count for a part."""

    def __init__(
        self, files: Collection[str], declarations: Declarations, list_imports: Callable[[str], Iterable[str]]
    ) -> None:
        self._files = set(files)
        self._list_imports = list_imports
        self._declared = {parts: _select(files, patterns) for parts, patterns in declarations.items()}
        self._undeclared = self._files.difference(*self._declared.values())

    def list_files(self, part: str) -> list[str]:
        """Return the sorted inputs of a part; all files if it declares none."""
        own: set[str] = set()
        for parts, files in self._declared.items():
            if _select([part], parts.split()):
                own |= files
        if not own:
            return sorted(self._files)
        imported = self._follow_imports(_select(own, ["tests/*.py"]))
        return sorted(own | imported | self._undeclared)

    def _follow_imports(self, files: Collection[str]) -> set[str]:
        found = set(files)
        pending = list(files)
        while pending:
            imported = self._files.intersection(self._list_imports(pending.pop()))
            pending += imported - found
            found |= imported
        return found


def _select(names: Collection[str], patterns: Iterable[str]) -> set[str]:
    selected: set[str] = set()
    for pattern in patterns:
        selected.update(fnmatch.filter(names, pattern))
    return selected


def list_imported_paths(file: str, source: bytes) -> set[str]:
    """Return the paths that Python may load for a file, and pytest for a test. Not all of them exist."""
    modules = []
    for node in ast.walk(ast.parse(source, file)):
        if isinstance(node, ast.Import):
            modules += [alias.name for alias in node.names]
        elif isinstance(node, ast.ImportFrom):
            modules += [f"{node.module}.{alias.name}" for alias in node.names]
    paths: set[str] = set()
    for module in modules:
        path = Path(*module.split("."))
        for stem in (path, *path.parents):
            paths |= {f"{stem}.py", f"{stem}/__init__.py"}
    if Path(file).name.startswith("test_"):
        paths |= {f"{folder}/conftest.py" for folder in Path(file).parents}
    return paths


def read_declarations() -> Declarations:
    """Return the declarations, with those that follow from the table of host scenarios."""
    declarations = tomllib.loads((ROOT / DECLARATIONS).read_text(encoding="utf-8"))
    for line in (ROOT / SCENARIOS).read_text(encoding="utf-8").splitlines():
        if columns := line.partition("#")[0].split():
            patterns = declarations.setdefault(f"hosts-{columns[0]}", [])
            patterns += [f"tests/hosts/test_{name}.py" for name in columns[MODULES_COLUMN:]]
    return declarations


def list_tree() -> list[str]:
    """Return the files of the working tree, except the results, which would outdate themselves."""
    output = subprocess.check_output([ROOT / "scripts/list-files"])
    names = os.fsdecode(output).split("\0")
    return [name for name in names if name != RESULTS and (ROOT / name).is_file()]


@cache
def _read_imports(file: str) -> set[str]:
    return list_imported_paths(file, (ROOT / file).read_bytes())


@cache
def _hash_file(file: str) -> bytes:
    return hashlib.sha256(os.fsencode(file) + b"\0" + (ROOT / file).read_bytes()).digest()


def main(parts: Iterable[str]) -> None:
    """Print a line for each part."""
    inputs = Inputs(list_tree(), read_declarations(), _read_imports)
    for part in parts:
        hashes = b"".join(map(_hash_file, inputs.list_files(part)))
        sys.stdout.write(f"{part} {hashlib.sha256(hashes).hexdigest()}\n")


if __name__ == "__main__":
    main(sys.argv[1:])
