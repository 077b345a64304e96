"""Some programs recognize a fact by a phrase, because the last release's nodes send no code for it.

These phrases are part of the protocol between releases, and must not be reworded.
"""

from pathlib import Path

import pytest

import cluster
from cluster.api.protection import NOT_ALLOWED
from cluster.cli.testing import console
from cluster.core.membership.node_metadata import PREPARING
from cluster.errors import DEFAULT_JDK_MISSING
from cluster.io_tests import scanners

SOURCE = Path(cluster.__file__).parent


@pytest.mark.parametrize(
    ("marker", "released"),
    [
        (PREPARING, "preparing: "),
        (DEFAULT_JDK_MISSING, "the default JDK is missing"),
        (NOT_ALLOWED, "not allowed: "),
    ],
)
def test_a_marker_keeps_its_released_words(marker, released):
    assert marker == released


def test_the_harness_writes_the_remark_about_missing_input():
    assert f'"{scanners._HARNESS_REMARK}"' in (SOURCE / "java/harness/unit_tests/Failure.java").read_text()


def test_the_worker_writes_the_remark_about_too_many_tests():
    source = (SOURCE / "java/unit_tests/running.py").read_text()
    assert console._OVERFLOW.search(source.replace("{len(tests)}", "5"))
