"""Names of the reference programs that `compare.standard` reproduces, and the flags of the ICPC validator."""

from __future__ import annotations

import re
from collections.abc import Iterable

import msgspec

ICPC = "icpc"
CMS = "cms"
TESTLIB = "testlib/"

_TESTLIB_CHECKERS = "acmp dcmp fcmp hcmp icmp lcmp ncmp nyesno rcmp rcmp4 rcmp6 rcmp9 rncmp uncmp wcmp yesno"
STANDARDS = (ICPC, CMS, *(TESTLIB + name for name in _TESTLIB_CHECKERS.split()))

SWITCHES = ("case_sensitive", "space_change_sensitive")
TOLERANCES = {
    "float_tolerance": ("absolute", "relative"),
    "float_absolute_tolerance": ("absolute",),
    "float_relative_tolerance": ("relative",),
}
FLAGS_MAX = 16

_TOLERANCE = re.compile(r"\+?([0-9]+\.?[0-9]*|\.[0-9]+)([eE](-[0-9]+|\+?0*[0-9]{1,2}))?")


class IcpcFlags(msgspec.Struct, frozen=True):
    """Settings of the default output validator; without a tolerance, numbers are compared as text."""

    case_sensitive: bool = False
    space_change_sensitive: bool = False
    absolute: float | None = None
    relative: float | None = None


def parse_icpc_flags(flags: Iterable[str]) -> IcpcFlags:
    """Parse the arguments of the default output validator; a later tolerance replaces an earlier one.

    Raises:
        ValueError: a flag is unknown, or a tolerance is not a number.
    """
    parsed = IcpcFlags()
    words = iter(flags)
    for flag in words:
        if flag in SWITCHES:
            parsed = msgspec.structs.replace(parsed, **{flag: True})
        elif flag not in TOLERANCES:
            known = ", ".join((*SWITCHES, *TOLERANCES))
            raise ValueError(f"the default validator has no flag `{flag[:64]}`: it has {known}")
        elif _TOLERANCE.fullmatch(value := next(words, "")):
            parsed = msgspec.structs.replace(parsed, **dict.fromkeys(TOLERANCES[flag], float(value)))
        else:
            raise ValueError(f"`{flag}` must be followed by a number that is not negative, such as 1e-6")
    return parsed
