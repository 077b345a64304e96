"""Says which value of an assignment.yml is wrong, so that the editor can mark the field of that value."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping

import msgspec

from cluster.config.schema_errors import Place, written
from cluster.teaching.api.authoring import SettingFault
from cluster.teaching.scoring.model.settings import FILE, LimitSettings

_LINE = re.compile(r" \(line \d+\)\Z")


def locate_problems(problems: Iterable[str], values: Mapping[str, object]) -> Iterator[SettingFault]:
    """Yield the place and the bare sentence of each problem that names one of the values.

    The place is looked up instead of parsed, because the name of a test or a part may have dots and colons.
    """
    places = {written(place).removeprefix("$."): place for place in _list_places(values, ())}
    for problem in problems:
        text = _LINE.sub("", problem.removeprefix(f"{FILE}: "))
        starts = [text[: colon.start()] for colon in re.finditer(": ", text)]
        if start := next((each for each in reversed(starts) if each in places), ""):
            yield SettingFault(places[start], text.removeprefix(f"{start}: "))


def _list_places(value: object, place: Place) -> Iterator[Place]:
    if isinstance(value, Mapping | list):
        for key, each in value.items() if isinstance(value, Mapping) else enumerate(value):
            yield (*place, key)
            yield from _list_places(each, (*place, key))


def check_limits(limits: LimitSettings, limits_max: Mapping[str, float]) -> Iterator[SettingFault]:
    """Yield the limits with which the gateway would run no program."""
    for name, value in msgspec.structs.asdict(limits).items():
        if value and value > (maximum := limits_max.get(name, value)):
            yield SettingFault(("limits", name), f"this server allows at most {maximum:.12g}")
