"""The order of stdout and stderr is restored from a run's record."""

import pytest

from cluster.limits import SEGMENTS_MAX
from cluster.wire.interleaving import Interleaving, merge_output, truncate_interleaving
from cluster.wire.jobs import Run, Stream, Verdict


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


def test_a_truncated_record_joins_the_segments_that_become_neighbours():
    assert truncate_interleaving((1, 5, 1, 5, 1, 5, 9), 3) == (1, 3, 2)


def test_a_full_record_does_not_grow():
    record = Interleaving()
    for _ in range(SEGMENTS_MAX):
        for stream in Stream:
            record.add(stream, 1)
    assert record.freeze() == (1,) * SEGMENTS_MAX
