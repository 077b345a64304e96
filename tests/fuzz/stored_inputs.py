r"""The stored inputs of the fuzz targets: those that reached new code, or once broke a promise.

Each target has one file, `corpus/TARGET.txt`. Each line has an input's name, a space, and the input as a
Python literal, so the file is plain ASCII that git can diff and merge:

    finding-negative-offset b'PK\x05\x06\xff\r\n'

The lines are sorted by name. The names that begin with `reached-` belong to `python -m tests.fuzz keep`.
"""

from __future__ import annotations

import ast
import hashlib
from collections.abc import Iterable, Mapping
from pathlib import Path

CORPUS = Path(__file__).parent / "corpus"
_REACHED = "reached-"


def read_inputs(target: str) -> dict[str, bytes]:
    """Return the target's inputs by name. A new target has none."""
    path = CORPUS / f"{target}.txt"
    lines = path.read_text(encoding="ascii").splitlines() if path.exists() else []
    entries = (line.split(" ", 1) for line in lines)
    return {name: ast.literal_eval(literal) for name, literal in entries}


def add_input(target: str, name: str, data: bytes) -> None:
    """Store an input for good, under a name that says what it shows.

    Raises:
        ValueError: the name is not valid, or another input has it.
    """
    if not name.isascii() or name.split() != [name] or name.startswith(_REACHED):
        raise ValueError(f"{name}: choose an ASCII name without spaces that does not begin with {_REACHED}")
    inputs = read_inputs(target)
    if inputs.setdefault(name, data) != data:
        raise ValueError(f"{name}: another input of {target} has this name")
    _write_inputs(target, inputs)


def replace_reached_inputs(target: str, reached: Iterable[bytes]) -> None:
    """Replace the inputs that are stored for the code that they reach. All other inputs stay."""
    inputs = {name: data for name, data in read_inputs(target).items() if not name.startswith(_REACHED)}
    inputs |= {_REACHED + hashlib.sha256(data).hexdigest()[:12]: data for data in reached}
    _write_inputs(target, inputs)


def _write_inputs(target: str, inputs: Mapping[str, bytes]) -> None:
    text = "".join(f"{name} {data!r}\n" for name, data in sorted(inputs.items()))
    (CORPUS / f"{target}.txt").write_text(text, encoding="ascii")
