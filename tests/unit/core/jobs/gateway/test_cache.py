"""The search for identity hashes in a run's output. The cache's rules are tested in `tests/protocol`."""

from cluster.core.jobs.gateway.cache import SEARCHED_BYTES_MAX, is_nondeterministic
from cluster.wire.jobs import JobResult, Run, Verdict


def test_search_for_identity_hashes_is_bounded_and_errs_towards_a_new_run():
    def varies(stdout):
        return is_nondeterministic(JobResult(Verdict.OK, runs=(Run(Verdict.OK, stdout=stdout),)))

    for before in range(1010, 1040):  # around the end of a window
        assert varies(b"@" * before + b"@1b6d3586")
        assert not varies(b"@" * before + b"@1b6d3586.org")
    assert not varies(b"@" * SEARCHED_BYTES_MAX)
    assert not varies(b"@" + b"a" * 8 * SEARCHED_BYTES_MAX)
    assert varies(b"@" * (SEARCHED_BYTES_MAX + 1))
