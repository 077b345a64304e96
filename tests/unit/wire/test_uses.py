"""Merging the uses that several compilations report."""

from cluster.wire.uses import ApiUse, UseReport


def report_uses(*places):
    return UseReport(tuple(ApiUse("java", "java.util.List", name, "A.java", line) for name, line in places))


def test_merge_keeps_the_first_use_of_each_member_beyond_the_limit():
    repeated = report_uses(*(("add", line) for line in range(2000)))
    merged = repeated.merge(report_uses(("sort", 7), ("sort", 8)))
    assert merged.complete
    assert len(merged.found) == 2000
    assert [use.line for use in merged.found if use.member == "sort"] == [7]


def test_merge_is_incomplete_if_the_members_exceed_the_limit():
    distinct = report_uses(*((f"m{line}", line) for line in range(2000)))
    assert not distinct.merge(report_uses(("sort", 7))).complete
