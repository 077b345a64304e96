"""Reads the folders, jars and Java release that the project files of Eclipse and IntelliJ declare."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from cluster.errors import ConfigError
from cluster.limits import MIB
from cluster.projects.boundary import check_readable, is_readable
from cluster.projects.layout import TEST_FOLDERS, DeclaredLayout, normalize_folder, parse_release
from cluster.text_files import decode_source

if TYPE_CHECKING:
    from xml.etree import ElementTree


def read_eclipse(folder: Path) -> DeclaredLayout | None:
    """Read `.classpath`; return None if there is none, and raise ConfigError if it is malformed."""
    if not (folder / ".classpath").is_file():
        return None
    entries = _read_xml(folder, ".classpath").findall("classpathentry")
    roots = {
        entry.get("path", ""): entry.find("*/attribute[@name='test'][@value='true']") is not None
        for entry in entries
        if entry.get("kind") == "src"
    }
    jars = (entry.get("path", "") for entry in entries if entry.get("kind") == "lib")
    return _declare(roots, jars, (entry.get("path", "").partition("/JavaSE-")[2] for entry in entries))


def read_intellij(folder: Path) -> DeclaredLayout | None:
    """Read the first module file; return None if there is none, and raise ConfigError if it is malformed."""
    files = find_intellij_modules(folder)
    if not files:
        return None
    module = _read_xml(folder, files[0].relative_to(folder).as_posix())
    roots = {
        each.get("url", "").partition("$MODULE_DIR$")[2].lstrip("/"): (
            each.get("isTestSource") == "true" or each.get("type") == "java-test-resource"
        )
        for each in module.iter("sourceFolder")
    }
    urls = (each.get("url", "") for each in module.iterfind(".//CLASSES/root"))
    levels = [each.get("LANGUAGE_LEVEL", "") for each in module.iter("component")]
    if (folder / ".idea/misc.xml").is_file():
        levels += [each.get("languageLevel", "") for each in _read_xml(folder, ".idea/misc.xml")]
    jars = (url.partition("$MODULE_DIR$/")[2].removesuffix("!/") for url in urls)
    return _declare(roots, jars, (level.removeprefix("JDK_") for level in levels))


def find_intellij_modules(folder: Path) -> list[Path]:
    return sorted(
        file for each in filter(is_readable, (folder, folder / ".idea")) for file in each.glob("*.iml")
    )


def _declare(is_test: Mapping[str, bool], jars: Iterable[str], releases: Iterable[str]) -> DeclaredLayout:
    roots = {normalize_folder("", path): marked for path, marked in is_test.items()}
    tests = tuple(root for root, marked in roots.items() if root and (marked or root in TEST_FOLDERS))
    main = tuple(root for root in roots if root not in tests)
    return DeclaredLayout(main, tests, jars=tuple(jars), java_release=parse_release(releases))


def _read_xml(folder: Path, name: str) -> ElementTree.Element:
    from xml.etree import ElementTree  # every `run` looks for these files, and most find none

    try:
        with check_readable(folder / name).open("rb") as file:
            data = file.read(MIB + 1)
    except OSError as error:
        raise ConfigError(f"{folder / name}: {error.strerror}") from error
    if len(data) > MIB:
        raise ConfigError(f"{folder / name}: a project file has at most 1 MiB")
    text = decode_source(data).text.strip() or "<empty/>"
    try:
        return ElementTree.fromstring(text)  # noqa: S314  (expat limits the expansion of entities)
    except ElementTree.ParseError as error:
        raise ConfigError(
            f"{folder.resolve().name}/{name}: not valid XML: {error}: correct or delete it"
        ) from error
