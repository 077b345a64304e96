"""A new verdict must get a row in every table that translates verdicts.

Teaching's own tables are checked in `tests/unit/teaching/scoring/model/test_verdict_tables.py`.
"""

import re
from pathlib import Path

import pytest

import cluster
from cluster.cli.testing import io_jobs
from cluster.gateway.compat.jobe import translate as jobe
from cluster.gateway.compat.judge0 import results as judge0
from cluster.gateway.compat.piston import translate as piston
from cluster.gateway.compat.sandboxfusion import console as sandboxfusion
from cluster.gateway.routes import responses
from cluster.java.unit_tests import results as unit_tests
from cluster.wire.jobs import TestVerdict, Verdict


def read_page_table():
    source = (Path(cluster.__file__).parent / "gateway/pages/runner.js").read_text()
    table = re.search(r"^const VERDICTS = \{\n(.*?)^\};", source, re.DOTALL | re.MULTILINE)[1]
    return re.findall(r"^  (\w+):", table, re.MULTILINE)


TABLES = {
    "HTTP status": (responses.STATUS_OF_VERDICT, Verdict),
    "Jobe": (jobe.OUTCOMES, Verdict),
    "Judge0": (judge0._BY_VERDICT, Verdict),
    "Piston": (piston._STATUS, Verdict),
    "SandboxFusion": (sandboxfusion._MARKS, TestVerdict),
    "a test that ends its JVM": (unit_tests._ENDS, Verdict),
    "input/output tests of `test`": (io_jobs._VERDICTS, [*Verdict, TestVerdict.NOT_RUN]),
    "playground": (read_page_table(), Verdict),
}


@pytest.mark.parametrize(("table", "verdicts"), TABLES.values(), ids=TABLES)
def test_a_table_has_a_row_for_each_verdict(table, verdicts):
    assert set(table) == set(verdicts)
