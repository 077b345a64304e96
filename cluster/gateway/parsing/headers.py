"""Parses the request headers `Content-Type` and `Cache-Control`."""

from __future__ import annotations

from functools import lru_cache

from werkzeug.datastructures import RequestCacheControl
from werkzeug.http import parse_cache_control_header, parse_options_header

HEADERS_KEPT = 64
"""Parsed values of `Content-Type` and `Accept` that are cached: clients send the same few again and again."""


@lru_cache(maxsize=HEADERS_KEPT)
def media_type(content_type: str | None) -> tuple[str, str]:
    """Type and charset that a `Content-Type` names: an empty type for none, UTF-8 for no charset."""
    kind, parameters = parse_options_header(content_type or "")
    return kind, parameters.get("charset", "utf-8")


@lru_cache(maxsize=HEADERS_KEPT)
def parse_cache_control(cache_control: str | None) -> tuple[bool, bool]:
    """Return whether a cached answer will do, and whether the new answer may be cached (C3)."""
    wishes = parse_cache_control_header((cache_control or "").lower(), cls=RequestCacheControl)
    none_older = wishes.max_age is not None and wishes.max_age <= 0
    return not (wishes.no_store or wishes.no_cache or none_older), not wishes.no_store
