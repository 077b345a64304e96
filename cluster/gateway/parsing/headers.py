"""Parses the request headers `Content-Type` and `Cache-Control`."""

from __future__ import annotations

from functools import lru_cache

from werkzeug.datastructures import RequestCacheControl
from werkzeug.http import parse_cache_control_header, parse_options_header

HEADER_CACHE_SIZE = 64
"""Parsed values of `Content-Type` and `Accept` that are cached: clients send the same few again and again."""


@lru_cache(maxsize=HEADER_CACHE_SIZE)
def media_type(content_type: str | None) -> tuple[str, str]:
    """Type and charset that a `Content-Type` names: an empty type for none, UTF-8 for no charset."""
    kind, parameters = parse_options_header(content_type or "")
    return kind, parameters.get("charset", "utf-8")


@lru_cache(maxsize=HEADER_CACHE_SIZE)
def parse_cache_control(cache_control: str | None) -> tuple[bool, bool]:
    """Return whether a cached result is acceptable, and whether the new result may be cached (C3)."""
    directives = parse_cache_control_header((cache_control or "").lower(), cls=RequestCacheControl)
    must_be_fresh = directives.max_age is not None and directives.max_age <= 0
    return not (directives.no_store or directives.no_cache or must_be_fresh), not directives.no_store
