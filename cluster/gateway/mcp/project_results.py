"""Formats the result of `test_project`."""

from __future__ import annotations

import re
from typing import Annotated

import msgspec
from msgspec import Meta

from cluster.gateway.mcp.long_texts import truncate_middle

REPORT_MAX = 12_000
"""Characters of a report."""

_PASSED_CLASS = re.compile(r"^ok {6}\S+: .*\n", re.MULTILINE)


class ProjectAnswer(msgspec.Struct, frozen=True, kw_only=True):
    """The result of a project's tests."""

    verdict: Annotated[str, Meta(description="`ok` or `failed`.")]
    report: Annotated[str, Meta(description="Compile errors, failed tests with their lines, and a summary.")]

    def text(self) -> str:
        return self.report


def format_project_result(report: str, *, has_passed: bool) -> ProjectAnswer:
    """Return the output of `javacluster test` without the classes that passed: its summary counts them."""
    report = truncate_middle(_PASSED_CLASS.sub("", report).strip(), REPORT_MAX)
    return ProjectAnswer(verdict="ok" if has_passed else "failed", report=report)
