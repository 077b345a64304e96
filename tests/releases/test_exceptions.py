"""An exception accepts only its own failure, and only while that failure occurs."""

import pytest

from tests.releases.exceptions import CORRECTIONS, Correction, Failure, compare_failures
from tests.releases.old_pages import select_client_pages, select_pages
from tests.releases.selection import select_tests

ROW = Correction(("0.1.0",), "page.md", "^not printed: 3$", "1 + 1 gave 3")
EXPECTED = Failure("page.md", "not printed: 3")


@pytest.mark.parametrize(
    ("version", "failures", "differences"),
    [
        ("0.1.0", [EXPECTED], []),
        ("0.1.0", [EXPECTED, Failure("page.md", "not printed: 4")], ["0.1.0 page.md: not printed: 4"]),
        ("0.1.0", [], ["0.1.0 page.md no longer fails with '^not printed: 3$': remove the exception"]),
        ("0.2.1", [EXPECTED], ["0.2.1 page.md: not printed: 3"]),
        ("0.2.1", [], []),
    ],
)
def test_unexplained_failures_and_unused_exceptions_are_reported(version, failures, differences):
    assert compare_failures(version, ["page.md"], failures, [ROW]) == differences


@pytest.mark.lengthy
def test_each_exception_names_a_case_that_runs():
    for row in CORRECTIONS:
        for version in row.releases:
            assert row.case.partition("[")[0] in {
                "surface",
                *select_pages(version),
                *(f"old client: {page}" for page in select_client_pages(version)),
                *(test.rpartition("/")[2] for test in select_tests(version)),
            }
