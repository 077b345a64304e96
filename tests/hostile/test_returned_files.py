"""Files that programs return from a real sandbox; `tests/unit/java` has the rarer cases."""

from __future__ import annotations

from pathlib import Path

import pytest

from cluster.limits import MIB, Limits
from cluster.wire.jobs import DataFile, Program, ReturnFiles, Run, Source, Verdict
from tests.support.engine.java_driver import JavaDriver, main_class

WRITES = 'Files.createDirectory(Path.of("out")); Files.writeString(Path.of("out/new.txt"), "new");'


def _run(java: JavaDriver, body: str, *patterns: str, wall_s: float = 20.0) -> Run:
    program = Program(
        (Source("", main_class(body)),),
        limits=Limits(wall_s=wall_s * java.stretch),
        files=(DataFile("changed.txt", b"old"), DataFile("same.txt", b"old")),
        return_files=ReturnFiles(8 * MIB, 100, patterns),
    )
    return java.outcome(program).runs[0]


@pytest.mark.parametrize(
    ("ending", "verdict"),
    [
        ("", Verdict.OK),
        ("Runtime.getRuntime().halt(3);", Verdict.RUNTIME_ERROR),
        ("while (args != null) System.out.print(new char[9999]);", Verdict.OUTPUT_LIMIT),
    ],
)
def test_new_and_changed_files_are_returned_after_any_ending(
    java: JavaDriver, ending: str, verdict: Verdict
) -> None:
    run = _run(java, WRITES + 'Files.writeString(Path.of("changed.txt"), "new");' + ending)
    assert (run.verdict, run.files_omitted) == (verdict, ())
    assert run.files == (DataFile("changed.txt", b"new"), DataFile("out/new.txt", b"new"))


def test_links_and_sparse_files_are_not_returned(java: JavaDriver, tmp_path: Path) -> None:
    (tmp_path / "secret.txt").write_text("secret")
    body = f"""
        Files.createSymbolicLink(Path.of("file"), Path.of("{tmp_path}/secret.txt"));
        Files.createSymbolicLink(Path.of("folder"), Path.of("{tmp_path}"));
        try (var file = new RandomAccessFile("sparse", "rw")) {{ file.setLength(60 << 20); }}
    """
    run = _run(java, body, "file", "folder/secret.txt", "sparse", "same.txt")
    assert (run.verdict, run.files) == (Verdict.OK, (DataFile("same.txt", b"old"),)), run.message
    omitted = {file.name: file.reason for file in run.files_omitted}
    assert omitted == {"file": "not_regular", "folder": "not_regular", "sparse": "too_large"}
