"""Reports the options, fields and query parameters of a request that have no effect.

The report is a response header: clients of the drop-in APIs treat text in the body as a failure of the
program, or reject fields that they do not know.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable
from itertools import islice
from urllib.parse import quote

IGNORED_HEADER = "X-Ignored"

ITEMS_MAX = 16
ITEM_CHARACTERS_MAX = 80
"""Bounds that keep the header below the 4 KiB which proxies allow for all headers."""

_UNESCAPED = " !#$&'()*+/:;<=>?@[]^`{|}"

Ignored = Callable[[str], None]
"""Receives each part of a request that has no effect."""


def report_unknown(names: Iterable[str], known: Collection[str], ignored: Ignored) -> None:
    """Report the first names that are not among the known ones."""
    for name in islice((name for name in names if name not in known), ITEMS_MAX + 1):
        ignored(name)


def bounded_items(items: Iterable[str]) -> tuple[str, ...]:
    """Return as much of the distinct items as the header needs."""
    return tuple(islice(dict.fromkeys(item[:ITEM_CHARACTERS_MAX] for item in items), ITEMS_MAX + 1))


def ignored_headers(items: Iterable[str]) -> dict[str, str]:
    """Return the header that lists these items, percent-encoded; none if there are no items."""
    listed = bounded_items(items)
    shown = [_encode(item) for item in listed[:ITEMS_MAX]]
    if len(listed) > ITEMS_MAX:
        shown.append("...")
    return {IGNORED_HEADER: ", ".join(shown)} if shown else {}


def _encode(item: str) -> str:
    encoded = quote(item.strip(), _UNESCAPED, errors="replace")
    return encoded[:ITEM_CHARACTERS_MAX] or '""'
