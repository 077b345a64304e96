"""`--strict-skips`: a skipped test fails unless `allowed-skips.txt` lists it, so a green run ran the rest."""

from __future__ import annotations

import re
from collections.abc import Generator, Iterable

import pytest

ALLOWED_SKIPS = "allowed-skips.txt"

Report = pytest.TestReport | pytest.CollectReport


def is_match(pattern: str, test_id: str) -> bool:
    """Return whether a pattern names a test, or its function or module. Only `*` is a wildcard."""
    expression = re.escape(pattern).replace(r"\*", ".*")
    # pytest-xdist appends `@GROUP` to an id.
    return re.match(rf"{expression}($|::|\[|@)", test_id) is not None


class StrictSkips:
    """A plugin that turns the unlisted skips of tests and of whole modules into failures."""

    def __init__(self, patterns: Iterable[str]) -> None:
        self._patterns = tuple(patterns)

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_runtest_makereport(self) -> Generator[None, Report, Report]:
        return self._check((yield))

    @pytest.hookimpl(wrapper=True, tryfirst=True)
    def pytest_make_collect_report(self) -> Generator[None, Report, Report]:
        return self._check((yield))

    def _check(self, report: Report) -> Report:
        if not report.skipped or hasattr(report, "wasxfail"):
            return report
        if not any(is_match(pattern, report.nodeid) for pattern in self._patterns):
            _file, _line, reason = report.longrepr
            report.outcome = "failed"
            remedy = f"provide what the test needs, or list it in tests/{ALLOWED_SKIPS}"
            report.longrepr = f"{reason}\n--strict-skips: {remedy}"
        return report
