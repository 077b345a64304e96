"""Finds the sources that only declare types, so that a submission can borrow no code or value from them."""

from __future__ import annotations

import re
from collections.abc import Collection

from cluster.source.declarations import find_identifiers, list_classes
from cluster.source.lexer import strip_comments

_IMPORT = re.compile(r"\b(?:package|import)\s++[\w.]++\*?\s*+;")
_VARIABLE = r"(?:this\.)?(?!true\b|false\b)[^\W\d]\w*+"
_ACCESS = re.compile(
    rf"(?<=[{{;])\s*+(?:return\s++|{_VARIABLE}\s*+=\s*+){_VARIABLE}\s*+;|\bserialVersionUID\s*+=\s*+-?\w++"
)
"""The statement of a getter, a setter or a constructor, and the constant that IDEs add to exceptions."""
_CODE = re.compile(
    r"[^\w\s{}()<>\[\],;.?@&]|\b(?:\d|(?:true|false|new|return|throw|assert|if|while|switch)\b)"
    r"|(?<!\.)\.\s*+(?:<|\w++\s*+[(),])"
)
"""An operator, a literal, another statement, or a use of another class's member."""


def list_plain_classes(sources: Collection[str]) -> set[str]:
    """Return the top-level classes of the sources that compute nothing and name no source that does."""
    plain = {text: find_identifiers(text) for text in sources if _only_declares(text)}
    others = set(sources) - plain.keys()
    while plain and others:
        names = {name.rpartition(".")[2] for name in list_classes(others)}
        others = {text for text, words in plain.items() if not names.isdisjoint(words)}
        plain = {text: words for text, words in plain.items() if text not in others}
    return list_classes(plain)


def _only_declares(source: str) -> bool:
    code = _IMPORT.sub(" ", strip_comments(source))
    # A test could store an expected value in a static field.
    has_statics = re.search(r"\bstatic\b(?!\s++(?:class|final\s++long\s++serialVersionUID)\b)", code)
    return not has_statics and not _CODE.search(_ACCESS.sub(" ", code))
