"""The order of stdout and stderr is restored from a run's record."""

import pytest

from cluster.wire.interleaving import merge_output
from cluster.wire.jobs import Run, Verdict


@pytest.mark.parametrize(
    ("interleaving", "merged"),
    [
        ((1, 1, 1, 1), b"1a2b"),
        ((0, 2, 2), b"ab12"),
        ((1, 1), b"1a2b"),
        ((), b"12ab"),
        ((0, 1, 9, 9, 9), b"a12b"),
        ((-1, 1), b"a12b"),
    ],
)
def test_merged_output_has_every_byte_once_in_the_recorded_order(interleaving, merged):
    assert merge_output(Run(Verdict.OK, stdout=b"12", stderr=b"ab", interleaving=interleaving)) == merged
