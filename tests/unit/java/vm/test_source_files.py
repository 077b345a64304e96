"""Which sources lie in a program's working directory."""

import pytest

from cluster.java.vm.source_files import add_sources
from cluster.wire.jobs import DataFile, Source

FILES = (DataFile("A.java", b"data"), DataFile("demo", b""), DataFile("B.java/notes", b""))


@pytest.mark.parametrize(
    "name", ["A.java", "demo/C.java", "B.java", "", "../C.java", "/C.java", "C" * 256 + ".java"]
)
def test_a_source_whose_path_is_taken_or_invalid_is_left_out(name):
    sources = [Source(name, "first"), Source("app/D.java", "second")]
    assert add_sources(FILES, sources) == (*FILES, DataFile("app/D.java", b"second"))
