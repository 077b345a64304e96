"""Parses the times of an exercise as teachers type them, and names the part that is wrong."""

from __future__ import annotations

import difflib
import re
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from functools import cache
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

EXAMPLE = "`2027-01-15T12:00+01:00` or `2027-01-15 12:00 Europe/Berlin`"

_TIME = re.compile(
    r"(?P<date>\S+?)(?:,? |[T_])(?P<clock>\d[\d:.,]*)(?: ?(?P<half>[ap])\.?m\b\.?)?"
    r"(?: ?(?P<offset>Z\b|(?:UTC|GMT)? ?[+-][\d:]+))?(?: ?(?P<zone>[^\W\d].*))?",
    re.IGNORECASE,
)
_ISO_TIME = re.compile(r"([\dW-]+[T ]\d\d(?::?\d\d(?::?\d\d(?:[.,]\d+)?)?)?(?:Z|[+-][\d:]+))(?: (.+))?")
"""The other forms of ISO 8601, such as `20270115T12+01:00`. Python alone would read `23.59` as 23:00."""

_CLOCK = re.compile(r"(\d{1,2})(?::(\d\d)(?::(\d\d)(?:[.,](\d+))?)?)?")
_OFFSET = re.compile(r"(?:UTC|GMT)? ?([+-])(\d{1,2})(?::?([0-5]\d))?", re.IGNORECASE)
_WESTERNMOST = timedelta(hours=-12)
_EASTERNMOST = timedelta(hours=14)

_WITHOUT_SUMMER_TIME = {"EST": "America/New_York", "MST": "America/Denver"}
"""Zones with a fixed offset, whose names people also use for a zone with daylight saving time."""


def parse_time(text: str, warn: Callable[[str], None]) -> datetime:
    """Return a time that has an offset, the name of a zone, or both.

    Raises:
        ValueError: a part is missing or wrong, or the clocks of the zone show the time twice or never.
    """
    local, offset, zone_name = _split(" ".join(text.split()))
    if offset is not None:
        stated = local.replace(tzinfo=offset)
        if zone_name:
            _check_offset(stated, zone_name, warn)
        return stated
    if not zone_name:
        raise ValueError(f"the time has no zone: write it as in {EXAMPLE}")
    if (zone := _find_zone(zone_name)) is None:
        raise ValueError(_describe_unknown_zone(zone_name, f"write a zone or an offset, as in {EXAMPLE}"))
    zoned = local.replace(tzinfo=zone)
    if zoned.utcoffset() != zoned.replace(fold=1).utcoffset():
        raise ValueError("the clocks change at this time: write it with an offset")
    if (meant := _WITHOUT_SUMMER_TIME.get(zone.key)) and local.replace(tzinfo=ZoneInfo(meant)).dst():
        warn(f"{zone.key} is {zoned:%z} all year: for daylight saving time, write {meant}")
    return zoned


def parse_zone(name: str, warn: Callable[[str], None]) -> str:
    """Return the name of a zone in its usual spelling.

    Raises:
        ValueError: it is none.
    """
    if (zone := _find_zone(name)) is None:
        raise ValueError(_describe_unknown_zone(name, "write one such as Europe/Berlin"))
    if meant := _WITHOUT_SUMMER_TIME.get(zone.key):
        warn(f"{zone.key} has one offset all year: for daylight saving time, write {meant}")
    return zone.key


def _split(text: str) -> tuple[datetime, tzinfo | None, str]:
    """Return the local time, the offset and the name of the zone."""
    with suppress(ValueError):  # the code below names the wrong part
        if (found := _ISO_TIME.fullmatch(text)) and (iso := datetime.fromisoformat(found[1])).tzinfo:
            return iso.replace(tzinfo=None), _check_range(iso.tzinfo), found[2] or ""
    if (found := _TIME.fullmatch(text)) is None:
        _parse_date(text.partition(" ")[0])
        raise ValueError(f"the date needs a time of day and a zone, as in {EXAMPLE}")
    midnight = datetime.combine(_parse_date(found["date"]), time())
    try:
        local = midnight + _parse_clock(found["clock"], (found["half"] or "").lower())
    except OverflowError:
        raise ValueError(f"`{found['date']}` is too late") from None
    return local, _parse_offset(found["offset"]) if found["offset"] else None, found["zone"] or ""


def _parse_date(text: str) -> date:
    try:
        found = re.fullmatch(r"(\d{4})-(\d\d?)-(\d\d?)", text)
        return date(*map(int, found.groups())) if found else date.fromisoformat(text)
    except ValueError:
        raise ValueError(f"`{text}` is not a date: write year, month and day, as in {EXAMPLE}") from None


def _parse_clock(text: str, half: str) -> timedelta:
    """Return the time since midnight. `half` is the `a` or `p` of a 12-hour clock."""
    if (found := _CLOCK.fullmatch(text)) and (found[2] or half):
        hours, minutes, seconds = (int(each or 0) for each in found.groups()[:3])
        rest = timedelta(minutes=minutes, seconds=seconds + float(f"0.{found[4] or 0}"))
        is_valid_hour = 1 <= hours <= 12 if half else hours < 24 or (hours == 24 and not rest)
        if is_valid_hour and minutes < 60 and seconds < 60:
            return rest + timedelta(hours=hours % 12 + (12 if half == "p" else 0) if half else hours)
    written = f"{text} {half}m" if half else text
    raise ValueError(f"`{written}` is not a time of day: write it as in `9:00`, `23:59:59` or `11:59 PM`")


def _parse_offset(text: str) -> tzinfo:
    if text.upper() == "Z":
        return UTC
    if found := _OFFSET.fullmatch(text):
        offset = timedelta(hours=int(found[2]), minutes=int(found[3] or 0))
        with suppress(ValueError):
            return _check_range(timezone(-offset if found[1] == "-" else offset))
    raise ValueError(f"`{text}` is not the offset of a zone: write one from `-12:00` to `+14:00`")


def _check_range(offset: tzinfo) -> tzinfo:
    """Refuse an offset that no zone has, such as the end of the period `12:00-14:00`."""
    if not _WESTERNMOST <= (offset.utcoffset(None) or timedelta()) <= _EASTERNMOST:
        raise ValueError("no zone has this offset")
    return offset


def _check_offset(stated: datetime, zone_name: str, warn: Callable[[str], None]) -> None:
    if (zone := _find_zone(zone_name)) is None:
        warn(f"`{zone_name}` is not the name of a zone, so only the offset {stated:%z} applies")
        return
    zoned = stated.replace(tzinfo=zone)
    if stated.utcoffset() not in {zoned.utcoffset(), zoned.replace(fold=1).utcoffset()}:
        raise ValueError(
            f"the offset {stated:%z} contradicts {zone.key}, which has {zoned:%z} at this time: "
            "write only one of them"
        )


def _find_zone(name: str) -> ZoneInfo | None:
    try:
        return ZoneInfo(_index_zones().get(name.casefold().replace(" ", "_"), name))
    except (ValueError, ZoneInfoNotFoundError, OSError):
        return None


@cache
def _index_zones() -> dict[str, str]:
    return {name.casefold(): name for name in sorted(available_timezones())}


def _describe_unknown_zone(name: str, advice: str) -> str:
    cities = {folded.rpartition("/")[2]: zone for folded, zone in _index_zones().items() if "/" in folded}
    near = difflib.get_close_matches(name.casefold().replace(" ", "_").rpartition("/")[2], cities, 1, 0.8)
    remedy = f"did you mean {cities[near[0]]}?" if near else advice
    return f"`{name}` is not the name of a zone: {remedy}"
