"""Limits of ICPC and DOMjudge packages."""

from __future__ import annotations

import pytest

from cluster.teaching.assignments.folder import read_assignment
from tests.support.teaching.problem_packages import (
    MODERN,
    cases,
    icpc,
)


@pytest.mark.parametrize(
    "files",
    [
        {".timelimit": "\ufeff2.5\r\n"},
        {".timelimit": "2.5\n'"},
        {"domjudge-problem.ini": "; note\r\ntimelimit='2.5'\r\nname = \"two\nlines\"\r\n"},
        {"problem.yaml": MODERN + "limits: {time_limit: 2.5}"},
    ],
)
def test_the_time_limit_is_read(read, files):
    assert read(icpc() | files).limits.cpu_s == 2.5


@pytest.mark.parametrize("marker", [".timelimit", "submissions/accepted/A.java"])
def test_a_domjudge_package_needs_no_problem_yaml(read, tmp_path, marker):
    assert read({**cases("secret/1"), "assignment.yml": ""}) is None
    assert read({marker: "2"}).format == "ICPC legacy"
    assert "no problem.yaml" in read_assignment(tmp_path).warnings[0]
