"""The reports of used files come from a JVM that the program shares."""

import pytest

from cluster.java.vm.file_log import FileLog
from cluster.wire.file_uses import FILE_USES_MAX, UNLISTED, FileUseKind, UsedFile, merge_file_uses

READ = UsedFile(FileUseKind.READ, "a\nb", "Main.java", 7)


@pytest.mark.parametrize("forged", [b"", b"read\0a", b"other\0a\0\x000", b"read\0a\0\0x", b"\xff" * 5000])
def test_malformed_report_ends_the_list(forged):
    log = FileLog(10_000)
    for report in (b"read\0a\nb\0Main.java\x007", forged, b"read\0c\0\x000"):
        log.add(report)
    assert log.list_uses() == (READ, UNLISTED)


def test_runs_keep_the_first_use_of_each_side_up_to_the_limit():
    of_tests = UsedFile(READ.kind, READ.path)
    assert merge_file_uses([READ, of_tests, UsedFile(READ.kind, READ.path, "B.java", 1)]) == (READ, of_tests)
    merged = merge_file_uses(UsedFile(READ.kind, str(number)) for number in range(2 * FILE_USES_MAX))
    assert merged[FILE_USES_MAX:] == (UNLISTED,)
