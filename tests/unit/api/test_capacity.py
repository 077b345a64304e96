"""A client learns before it sends anything which setting is too low."""

import msgspec

from cluster.api.capacity import find_shortfalls
from cluster.api.schemas import LimitsInfo, RequestLimits, Runtimes
from cluster.api.uploads import PART_BYTES, split_upload
from cluster.limits import HIGHEST, MIB

LIMITS = LimitsInfo(**msgspec.structs.asdict(HIGHEST))
RUNTIMES = Runtimes((), LIMITS, RequestLimits(1, 1, input_bytes=64 * MIB, uploads_bytes=100), LIMITS)


def remedies(runtimes, limits, **sizes):
    return [line.rpartition(": ")[2] for line in find_shortfalls(runtimes, limits, **sizes)]


def test_each_shortfall_names_its_remedy():
    stack = {"thread_stack_bytes": 64 * MIB}
    assert remedies(RUNTIMES, stack | {"cpu_s": 120}, input_bytes=64 * MIB, upload_bytes=100) == []
    assert remedies(RUNTIMES, {"memory_bytes": 2048 * MIB, "output_bytes": 9 * MIB}, upload_bytes=101) == [
        "raise `limits_max.memory_bytes`",
        "`limits_max.output_bytes` can be at most 8388608",
        "raise `gateway.uploads_bytes`, of which one client may use half",
    ]
    assert remedies(RUNTIMES, {}, input_bytes=65 * MIB) == ["no setting raises this limit"]


def test_only_large_data_is_split():
    for data in (b"", bytes(PART_BYTES)):
        uploaded, parts = split_upload(data)
        assert parts == {uploaded.sha256: data}
    data = bytes(2 * PART_BYTES) + b"end"
    uploaded, parts = split_upload(data)
    assert (len(parts), b"".join(parts[sha256] for sha256 in uploaded.sha256) == data) == (2, True)
