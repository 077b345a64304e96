"""The HTML that a statement may have. Any other tag stays text, so `List<String>` is shown as written."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from html import unescape
from typing import NamedTuple

from cluster.teaching.scoring.model.settings import LANGUAGE_TAG

_NAMES = frozenset(
    {
        "p",
        "div",
        "span",
        "blockquote",
        "pre",
        "br",
        "hr",
        "h1",
        "h2",
        "h3",
        "h4",
        "h5",
        "h6",
        "a",
        "img",
        "figure",
        "figcaption",
        "details",
        "summary",
        "ul",
        "ol",
        "li",
        "dl",
        "dt",
        "dd",
        "table",
        "caption",
        "thead",
        "tbody",
        "tfoot",
        "tr",
        "th",
        "td",
        "b",
        "strong",
        "i",
        "em",
        "u",
        "ins",
        "s",
        "del",
        "mark",
        "small",
        "sub",
        "sup",
        "code",
        "kbd",
    }
)
_REPLACED = {
    **{"center": "div", "tt": "code", "samp": "code", "var": "i", "strike": "s"},
    **{"font": "span", "picture": "span", "source": "wbr"},
}
_WITHOUT_END_TAG = frozenset({"br", "hr", "p", "li", "dt", "dd", "tr", "th", "td", "BR", "HR", "LI"})

_NUMBER = re.compile("[0-9]{1,4}")
_LENGTH = re.compile("[0-9]{1,4}(%|px)?")
_KEPT = {
    "align": re.compile("left|center|right"),
    "type": re.compile("[1aAiI]"),
    "open": re.compile("|open"),
    "lang": re.compile(LANGUAGE_TAG),
    "dir": re.compile("ltr|rtl|auto", re.IGNORECASE),
    **{"width": _LENGTH, "height": _LENGTH, "colspan": _NUMBER, "rowspan": _NUMBER, "start": _NUMBER},
}
"""Attributes that are copied, with their values. None can load or run anything."""

# No value has `<`, so a failed match reads no further than to the next tag.
_ATTRIBUTE = re.compile(r"""\s++([\w:-]++)\s*+=\s*+("[^"<]*+"|'[^'<]*+'|[^\s"'<>]++)|\s++(open)\b""")
_TAG = re.compile(rf"<(/?)([A-Za-z][A-Za-z0-9]*+)((?>{_ATTRIBUTE.pattern})*+)\s*+/?>")
_END_TAG = re.compile(r"</([A-Za-z][A-Za-z0-9]*+)\s*+>")


class Tag(NamedTuple):
    """A start tag or an end tag, and the position after it. `attributes` are not checked yet."""

    name: str
    is_end: bool
    attributes: Mapping[str, str]
    end: int


def list_end_tags(text: str) -> set[str]:
    """Return the names of a text's end tags, as they are written."""
    return set(_END_TAG.findall(text))


def match_tag(text: str, start: int, end: int, closed: Collection[str]) -> Tag | None:
    """Return the allowed tag at a position.

    Args:
        closed: the statement's end tags. Without one, `Box<B>` and `gcd <a> <b>` have no tags.
    """
    found = _TAG.match(text, start, end)
    if found is None:
        return None
    slash, written, listed = found.group(1, 2, 3)
    name = _REPLACED.get(written.lower(), written.lower())
    is_allowed = written.lower() in _NAMES or written.lower() in _REPLACED
    if not (is_allowed and (listed or written in closed or written in _WITHOUT_END_TAG)):
        return None
    attributes = {
        (key or flag).lower(): unescape(value.strip("\"'")) for key, value, flag in _ATTRIBUTE.findall(listed)
    }
    if written.lower() == "center":
        attributes["align"] = "center"
    return Tag(name, bool(slash), attributes, found.end())


def select_attributes(attributes: Mapping[str, str]) -> dict[str, str]:
    """Return the attributes for layout and language, and the name by which links may refer to the tag."""
    kept = {key: value for key, value in attributes.items() if key in _KEPT and _KEPT[key].fullmatch(value)}
    if anchor := attributes.get("id") or attributes.get("name"):
        kept["data-anchor"] = anchor
    return kept
