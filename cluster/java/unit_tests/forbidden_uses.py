"""Tells the compiler where to replace a submission's forbidden uses by stubs (`Excision.java`).

The analysis of the new classes decides whether they run. A use that it still finds costs a larger part of
the source in the next pass.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping

from cluster.api.protection import describe
from cluster.java.unit_tests.integrity import Finding
from cluster.java.vm.protocol import ForbiddenUse

PASSES = ("STATEMENT", "MEMBER", "CLASS")
"""The extent that each pass replaces."""

_MENTIONS = {"STATEMENT": "USE", "MEMBER": "TYPE"}
"""The mentions of a jar's class that each pass replaces. The first keeps signatures for the callers."""

_LAMBDA = re.compile(r"lambda\$(.+?)(?:\$[0-9a-f]+)+")
_INITIALISERS = {"new": "<init>", "static": "<clinit>"}
"""The names of initialisers within the name of a lambda's method."""


def list_uses(
    findings: Iterable[Finding], origins: Mapping[str, int], extent: str
) -> tuple[ForbiddenUse, ...]:
    """Return what one pass replaces; `origins` has the number of each class's source."""
    uses = (use for finding in findings for use in _locate(finding, origins[finding.user], extent))
    return tuple(dict.fromkeys(uses))


def _locate(finding: Finding, source: int, extent: str) -> Iterator[ForbiddenUse]:
    message = describe(finding.reason)
    type_name = _simplify(finding.owner)
    if extent == "CLASS":
        yield ForbiddenUse(extent, source, 0, "", finding.user.rpartition("/")[2], message)
        return
    if not finding.member:
        mentions = "SUPERTYPE" if finding.is_of_jdk else _MENTIONS[extent]
        yield ForbiddenUse(mentions, source, 0, "", type_name, message)
    for place in finding.places:
        name = type_name if place.member in {"", "<init>"} else place.member
        message = describe(finding.locate(place.line))
        yield ForbiddenUse(extent, source, place.line, _name_method(place.method), name, message)


def _simplify(class_name: str) -> str:
    return class_name.replace("$", ".").rpartition(".")[2]


def _name_method(name: str) -> str:
    """Return the method of the source that has the code of a method in a class file."""
    found = _LAMBDA.fullmatch(name)
    return _INITIALISERS.get(found[1], found[1]) if found else name
