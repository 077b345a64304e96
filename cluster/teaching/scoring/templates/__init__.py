"""The files from which a new exercise starts, for the command line and the gateway."""

from __future__ import annotations

from pathlib import Path

from cluster.errors import EnvironmentFault

KINDS = {
    "output": "a program whose output is compared with the expected one",
    "calls": "methods whose results are compared with those of the solution",
    "junit": "a class that JUnit tests check",
}
"""The kind of test that each template has."""

_FOLDER = Path(__file__).parent


def read_template(kind: str) -> dict[str, bytes]:
    """Return the files of one of the `KINDS`, by their paths in the assignment."""
    return _read_folder(_FOLDER / kind)


def read_examples() -> dict[str, bytes]:
    """Return the examples of the manual, by their paths.

    Raises:
        EnvironmentFault: the package was built from sources without them.
    """
    # setup.py copies them into a wheel. An editable installation has them beside the package.
    for folder in (_FOLDER / "examples", _FOLDER.parents[3] / "examples"):
        if (folder / "Hello.java").is_file():
            return _read_folder(folder)
    raise EnvironmentFault("this installation has no examples: install javacluster with pip")


def _read_folder(folder: Path) -> dict[str, bytes]:
    # pip compiles the examples that are Python scripts.
    files = (path for path in sorted(folder.rglob("*")) if path.is_file() and path.suffix != ".pyc")
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in files}
