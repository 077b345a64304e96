"""Choice of a JDK by a version selector: `*`, `17.0.15`, `17.x`, `^17`, `~17.0`, `>=11 <18`, `11 || 17`."""

from __future__ import annotations

import re
from collections.abc import Sequence

from cluster.wire.runtimes import VersionNumbers, parse_version

_SELECTOR = re.compile(
    r"(\^|~|>=|<=|>|<|=|v)?\s*([0-9]{1,9}(?:\.(?:[0-9]{1,9}|[xX*])){0,9}|[*xX])(?:[-+].*)?"
)

_SPACED = re.compile(r"([\^~<>=])\s+")
_BETWEEN = re.compile(r"\s*(\S+)\s+-\s+(\S+)\s*")
SELECTOR_MAX = 200
"""Characters of a selector with several parts."""


def newest_matching(versions: Sequence[str], selector: str, default: str = "") -> str | None:
    """Return the newest of `versions` that the selector allows.

    An exact version that is missing is met by another update of the same release, or else by a newer JDK: a
    program for an older one runs there, and clients have the version of their former server in their
    settings. `default`, the JDK for programs that ask for none, goes before even newer ones, so that no node
    that joins changes what runs.
    """
    found = _SELECTOR.fullmatch(selector.strip())
    known = sorted(
        {version: parse_version(version) for version in versions}.items(), key=lambda pair: pair[1]
    )
    if not known:
        return None
    if found is None:
        return next((version for version, numbers in reversed(known) if _is_in(numbers, selector)), None)
    sign, fixed, ranged = _parts(found)
    matching = [version for version, numbers in known if _meets(numbers, sign, fixed)]
    if matching:
        return matching[-1]
    if sign not in {"", "=", "v"} or ranged:
        return None
    same = [version for version, numbers in known if numbers[:1] == fixed[:1]]
    newer = [version for version, numbers in known if numbers > fixed]
    return same[-1] if same else default if default in newer else newer[-1] if newer else None


def _parts(found: re.Match[str]) -> tuple[str, VersionNumbers, bool]:
    """Return a selector's sign, its numbers, and whether it has an `x` instead of one."""
    parts = found[2].split(".")
    fixed = tuple(int(part) for part in parts if part.isdigit())
    return found[1] or "", fixed, len(fixed) < len(parts)


def _is_in(numbers: VersionNumbers, selector: str) -> bool:
    """Whether a version is in one of the ranges that a selector joins with `||`."""
    if len(selector) > SELECTOR_MAX:
        return False
    for one in selector.split("||"):
        text = _BETWEEN.sub(r">=\1 <=\2", one)
        found = [_SELECTOR.fullmatch(word) for word in _SPACED.sub(r"\1", text).split()]
        if found and all(part is not None and _meets(numbers, *_parts(part)[:2]) for part in found):
            return True
    return False


def is_any(selector: str) -> bool:
    """Whether a selector names no version, so that the JDK is that for programs that ask for none."""
    return selector.strip() in {"*", "x", "X"}


def _meets(numbers: VersionNumbers, sign: str, fixed: VersionNumbers) -> bool:
    if sign in {">=", ">", "<=", "<"}:
        same = numbers[: len(fixed)] == fixed
        return {
            ">=": numbers >= fixed,
            ">": numbers > fixed and not same,
            "<=": numbers <= fixed or same,
            "<": numbers < fixed,
        }[sign]
    if sign == "^":
        return numbers[:1] == fixed[:1] and numbers >= fixed
    if sign == "~":
        kept = fixed[:2]
        return numbers[: len(kept)] == kept and numbers >= fixed
    return numbers[: len(fixed)] == fixed
