"""Submissions in folders and zip files, for tests."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path

from cluster.teaching.scoring.files import contents, trees
from cluster.teaching.scoring.files.contents import contents_of
from tests.support.projects.zips import zip_bytes

BANK = "public class Bank { }"


MAIN = "public class Main { public static void main(String[] a) { } }"


def folder(top: Path, files: Mapping[str, str | bytes]) -> Path:
    for name, data in files.items():
        path = top / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(data.encode() if isinstance(data, str) else data)
    return top


def read_zip(files: Mapping[str, str | bytes], tmp_path: Path) -> contents.Contents:
    (tmp_path / "one.zip").write_bytes(zip_bytes(files))
    return contents_of(trees.tree_of(tmp_path / "one.zip"))
