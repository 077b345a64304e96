"""Parses the `compare` field of a JSON request."""

from __future__ import annotations

from msgspec import UNSET, UnsetType

from cluster.api.comparisons import ICPC, STANDARDS, parse_icpc_flags
from cluster.api.schema_errors import quoted
from cluster.api.schemas import CompareAsked
from cluster.gateway.problems import invalid
from cluster.wire.jobs import Comparison, Judging

NOT_WITH_STANDARD = ("mode", "relative", "absolute", "ignore_case")


def parse_comparison(requested: CompareAsked | UnsetType) -> Judging:
    """Return the rules of the comparison, without test cases.

    Raises:
        HttpProblem: 422 for a contradiction, an unknown standard or an unknown flag.
    """
    if isinstance(requested, UnsetType):
        # Not `Judging(())`: msgspec omits a float only if it is the default object itself. The digests of
        # stored jobs include both tolerances, and a retry must have the same digest.
        requested = CompareAsked()
    if requested.flags and requested.standard != ICPC:
        raise invalid("$.compare.flags", f'flags need `"standard": "{ICPC}"`')
    if not isinstance(requested.standard, UnsetType):
        return _parse_standard(requested.standard, requested)
    given = [name for name in ("relative", "absolute") if getattr(requested, name) is not UNSET]
    mode = requested.mode
    if isinstance(mode, UnsetType):
        mode = Comparison.TOKENS if given else Comparison.LINES
    if given and mode is not Comparison.TOKENS:
        raise invalid(f"$.compare.{given[0]}", 'a tolerance needs `"mode": "tokens"`')
    relative, absolute = (
        0.0 if isinstance(value, UnsetType) else value for value in (requested.relative, requested.absolute)
    )
    return Judging((), mode, relative, absolute, ignore_case=requested.ignore_case is True)


def _parse_standard(standard: str, requested: CompareAsked) -> Judging:
    if standard not in STANDARDS:
        raise invalid("$.compare.standard", f"{quoted(standard)} is not one of {', '.join(STANDARDS)}")
    for name in NOT_WITH_STANDARD:
        if getattr(requested, name) is not UNSET:
            raise invalid(f"$.compare.{name}", "`standard` defines the comparison: leave out one of the two")
    try:
        parse_icpc_flags(requested.flags)
    except ValueError as error:
        raise invalid("$.compare.flags", str(error)) from error
    return Judging((), standard=standard, flags=requested.flags)
