"""The sources of a JSON request and their names."""

from __future__ import annotations

import unicodedata
from pathlib import PurePosixPath
from typing import Literal

import pytest

from cluster.wire.jobs import Source
from tests.support.gateway.run_requests import SOURCE, read, refused


@pytest.mark.parametrize("name", ["Ünï", "名", "\uff21", "\ufb01", "\U0001d400x", "\U00020000", "a-b$_9"])
def test_a_file_may_be_called_as_any_class_may(name: str) -> None:
    """Letters beyond U+FFFF are allowed, too."""
    (source,) = read({"files": {f"{name}/{name}.java": SOURCE}}).sources
    assert source.name == f"{name}/{name}.java"


@pytest.mark.parametrize("source", ["NFC", "NFD"])
@pytest.mark.parametrize("name", ["NFC", "NFD"])
def test_a_file_and_its_class_may_spell_an_umlaut_in_different_ways(
    name: Literal["NFC", "NFD"], source: Literal["NFC", "NFD"]
) -> None:
    """`javac` takes the two for different names, and both look the same."""
    text = unicodedata.normalize(source, "public class Übung {}")
    (sent,) = read({"files": {unicodedata.normalize(name, "ü/Übung.java"): text}}).sources
    assert PurePosixPath(sent.name).stem in text


def test_two_files_whose_names_look_the_same_stay_two() -> None:
    names = [unicodedata.normalize(form, "Ü.java") for form in ("NFC", "NFD")]
    sources = read({"files": dict.fromkeys(names, "class \u00dc {}")}).sources
    assert sorted(names) == [source.name for source in sources]


def test_source_and_further_sources_make_one_program() -> None:
    program = read({"source": SOURCE, "files": {"week1.2/B.java": "class B {}"}})
    assert program.sources == (Source("", SOURCE), Source("week1.2/B.java", "class B {}"))


@pytest.mark.parametrize("name", ["week 1/A.java", "a..b/A.java", ".git/A.java"])
def test_a_bad_folder_is_not_blamed_on_the_file(name) -> None:
    assert "folder" in refused({"files": {name: SOURCE}}).detail


def test_module_declarations_are_left_to_the_compiler() -> None:
    provider = {"A.java": SOURCE, "module-info.java": "module m { provides p.S with p.A; }"}
    two = {"a/module-info.java": "module a {}", "b/module-info.java": "module b {}"}
    for files in (provider, two):
        assert {source.name for source in read({"files": files}).sources} == set(files)
