"""Finds a source that a student typed into a platform's text field, which exports it as HTML."""

from __future__ import annotations

import re
from html import unescape

MOODLE_NAME = "onlinetext.html"
NAMES = frozenset({MOODLE_NAME, "text.html"})
"""Names that Moodle and Canvas give the file. `lms_exports` replaces Moodle's translations of the name."""

_LINES = frozenset({"br", "div", "p", "pre", "li", "tr", "h1", "h2", "h3"})
"""Elements that begin a line."""

_HIDDEN = frozenset({"title", "style", "script"})

_TAG = re.compile(
    r"""
      <!--.*?(?:-->|\Z)
    | <[!?][^>]*+>?
    | <(?P<end>/?)(?P<name>[a-z][^\s/>]*+)(?>=\s*+"[^"]*+"?|=\s*+'[^']*+'?|[^>])*+>?
    """,
    re.DOTALL | re.IGNORECASE | re.VERBOSE,
)
"""Comments and tags. One that does not end takes all that is left, as in a browser: Python's own parser looks
for the end of each anew, which takes hours for a file of a student who wants that."""


def text_in(html: str) -> str:
    """Return the text that a browser shows, with its lines."""
    parts: list[str] = []
    hidden = end = 0
    for tag in _TAG.finditer(html):
        if hidden <= 0:
            parts.append(unescape(html[end : tag.start()]))
        end = tag.end()
        name = (tag["name"] or "").lower()
        if name in _LINES and not tag["end"]:
            parts.append("\n")
        elif name in _HIDDEN and not tag[0].endswith("/>"):
            hidden += -1 if tag["end"] else 1
    if hidden <= 0:
        parts.append(unescape(html[end:]))
    return "".join(parts).replace("\u00a0", " ").strip()
