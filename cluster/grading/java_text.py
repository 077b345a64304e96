"""Tells from a source's text where it belongs: by its package and its type, whatever the file is called.

Students send `Bank (1).java`, `Übung 3.java` or a project with one folder too many. The compiler wants each
public type in a file of its name.
"""

from __future__ import annotations

from cluster.java_source import Declarations, is_identifier

ENDING = ".java"

_ENDINGS = (ENDING, f"{ENDING}.txt")
"""Windows hides the second ending, which Notepad adds."""


def is_source(name: str) -> bool:
    """Tell whether a file is a Java source, by its name."""
    return name.lower().endswith(_ENDINGS)


def stem_of(name: str) -> str:
    """Return the name of a source without its ending."""
    return name[: name.lower().rindex(ENDING)] if is_source(name) else name


def expected_path(declarations: Declarations, file: str) -> str:
    """Return the name that the compiler expects for a source, such as `shop/Cart.java`.

    Args:
        declarations: those of the source.
        file: the name of its file, which is kept if there is no public type and the name is valid.
    """
    stem = stem_of(file.rpartition("/")[2])
    if declarations.public or not is_identifier(stem):
        stem = declarations.public or next(iter(declarations.types), "Main")
    return f"{declarations.folder}{stem}{ENDING}"
