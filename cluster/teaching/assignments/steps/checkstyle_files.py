"""Collects a configuration of Checkstyle with the files that it names. Nothing is fetched from a URL."""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from xml.etree import ElementTree

from cluster.errors import ConfigError
from cluster.projects.checkstyle import MAIN, ROOT, CheckstyleRun
from cluster.projects.files import read_entries
from cluster.projects.named_paths import check_named_path
from cluster.teaching.scoring.files.trees import entry_of
from cluster.teaching.scoring.model.files import DOCUMENT_MAX
from cluster.teaching.scoring.model.style import StyleRun
from cluster.text_files import decode_source

_INLINE = "checkstyle-rules.xml"
_CHECKS = re.escape("com.puppycrawl.tools.checkstyle.checks")
_FILE_PROPERTIES = frozenset({"file", "headerFile", "url"})
_PROPERTY = re.compile(r"\$\{([^${}]*)\}")
_URL = re.compile(r"(?:https?|ftp)://", re.IGNORECASE)
_ESCAPE = re.compile(r"\\u([0-9a-fA-F]{4})|\\(.)")
_CONTROLS = {"t": "\t", "n": "\n", "r": "\r", "f": "\f"}
_ENCODING = re.compile(rb"""<\?xml[^>]{0,200}?\sencoding\s*=\s*["']([\w.-]{1,40})""")
_VALUE_MAX = 4000
_FILES_MAX = 100


def normalize_location(location: str, folder: str = "") -> str:
    """Return a location as a path from the project's top folder, given the folder that it is relative to."""
    location = location.replace("\\", "/").removeprefix("file://").removeprefix("file:")
    path = location if location.startswith((ROOT, "/")) else f"{folder or ROOT}/{location}"
    return posixpath.normpath(path.replace(ROOT, ".", 1))


class ConfigurationReader:
    """Reads files of the project, or else resources of Checkstyle's jars.

    Attributes:
        severities: the default severity of each configuration that was read.
    """

    def __init__(self, top: Path, read_resource: Callable[[str], bytes | None]) -> None:
        self._top = top
        self._read_resource = read_resource
        self._files: dict[str, bytes] = {}
        self.severities: dict[str, str] = {}

    def read(self, run: CheckstyleRun, search_path: Sequence[str], folders: tuple[str, ...]) -> StyleRun:
        """Return a run with its files.

        Raises:
            ConfigError: a file is missing, malformed or at a URL.
            Unreadable: a file is too large.
        """
        self._files = {}
        if run.rules:
            config = _INLINE
            self._files[config] = run.rules.encode()
        else:
            config = self._require(run.config, search_path)
        suppressions = self._require(run.suppressions, search_path) if run.suppressions else ""
        variables = self._read_variables(run, search_path)
        checker = self._parse(config)
        variables = _select_implicit(run, checker, variables) | variables
        top_level = {}
        for module in checker.iter("module"):
            for element in module.iterfind("property"):
                name, value = element.get("name", ""), _expand(element, variables)[:_VALUE_MAX]
                if value and name in _FILE_PROPERTIES:
                    self._add_named(config, module, value)
                if value and module is checker:
                    top_level[name] = value
        self.severities[config] = top_level.get("severity", "error").lower()
        return StyleRun(
            config=config,
            files=self._files,
            folders=folders,
            properties=variables,
            suppressions=suppressions,
            includes=run.includes,
            excludes=run.excludes,
            encoding=top_level.get("charset") or run.encoding or "UTF-8",
            severity=run.severity,
            ignored="|".join(map(_translate_ignored, run.ignored)),
            skips_tests=run.folders == (MAIN,),
        )

    def _read_variables(self, run: CheckstyleRun, search_path: Sequence[str]) -> dict[str, str]:
        """Return the values that the build defines for `${…}` in the configuration."""
        variables = {}
        if run.properties_file:
            path = self._require(run.properties_file, search_path)
            content = self._files.pop(path)  # the job gets the values, and not their file
            variables = {name: _unescape(value) for name, value in read_entries(content.decode("latin-1"))}
        variables |= run.properties
        for name, location in run.file_properties.items():
            if location and (path := self._find(location, search_path)):
                variables[name] = f"{ROOT}/{path}"
        return variables

    def _parse(self, config: str) -> ElementTree.Element:
        content = _decode_xml(config, self._files[config])
        if "<!ENTITY" in content:
            raise ConfigError(f"{config} declares XML entities: write their text in their place")
        try:
            return ElementTree.fromstring(content)  # noqa: S314 - it has no entities
        except (ElementTree.ParseError, ValueError, LookupError) as error:
            raise ConfigError(f"{config} is not well-formed XML ({error}): correct it") from error

    def _add_named(self, config: str, module: ElementTree.Element, location: str) -> None:
        """Add a file that a module names. Checkstyle itself reports a missing one, unless it is optional."""
        _refuse_url(location)
        path = normalize_location(location)
        check_named_path(path, self._top, config)
        if len(self._files) >= _FILES_MAX:
            raise ConfigError(f"{config} names more than {_FILES_MAX} files: merge them")
        if (content := self._read_file(path)) is not None:
            self._files[path] = content
        elif os.path.isfile(self._top / path):
            raise ConfigError(
                f"{module.get('name')} in {config} names {path}, which is outside the project: copy it there"
            )

    def _require(self, location: str, search_path: Sequence[str]) -> str:
        if path := self._find(location, search_path):
            return path
        raise ConfigError(
            f"the project has no file {normalize_location(location, search_path[0])}: "
            "put it into the assignment, or name another in `style: {config: …}`"
        )

    def _find(self, location: str, search_path: Sequence[str]) -> str:
        """Add the file at a location, and return its path; empty if there is none."""
        _refuse_url(location)
        for folder in search_path:
            path = normalize_location(location, folder)
            if (content := self._read_file(path)) is not None:
                self._files[path] = content
                return path
        path = location.removeprefix("classpath:").lstrip("/")
        if (content := self._read_resource(path)) is None:
            path = normalize_location(location, search_path[0])
            check_named_path(path, self._top, "a setting of Checkstyle")
            return ""
        self._files[path] = content
        return path

    def _read_file(self, path: str) -> bytes | None:
        """Return a file of the project. A build file must not make `grade` send any other to the cluster."""
        file = self._top / path
        is_inside = not posixpath.isabs(path) and ":" not in path and path.split("/")[0] != ".."
        if not is_inside or not os.path.isfile(file):
            return None
        return entry_of(file, path).read(DOCUMENT_MAX)


def _decode_xml(name: str, content: bytes) -> str:
    """Decode XML by its declaration. Python's parser lacks multi-byte encodings, which Checkstyle's has."""
    if not (declared := _ENCODING.match(content)):
        return decode_source(content).text
    encoding = declared[1].decode()
    try:
        return content.decode(encoding, errors="replace").removeprefix("\ufeff")
    except (LookupError, ValueError) as error:
        raise ConfigError(f"{name} declares the unknown encoding {encoding}: save it as UTF-8") from error


def _refuse_url(location: str) -> None:
    if _URL.match(location):
        raise ConfigError(
            f"{location[:200]} is not fetched: save it in the assignment, and name that file in its place. "
            "`style: {config: FILE, suppressions: FILE}` in assignment.yml replaces the build's locations"
        )


def _select_implicit(
    run: CheckstyleRun, checker: ElementTree.Element, variables: Mapping[str, str]
) -> dict[str, str]:
    """Return those of the build tool's own variables that the configuration or another variable uses."""
    values = [*variables.values(), *(element.get("value", "") for element in checker.iter("property"))]
    used = {name for value in values for name in _PROPERTY.findall(value)}
    return {name: value for name, value in run.implicit_properties.items() if name in used}


def _expand(element: ElementTree.Element, variables: Mapping[str, str]) -> str:
    """Return a property's value. As in Checkstyle, its default counts if a variable is undefined."""
    value = element.get("value", "")[:_VALUE_MAX]
    if any(found[1] not in variables and found[0] != ROOT for found in _PROPERTY.finditer(value)):
        return element.get("default", "")
    return _PROPERTY.sub(lambda variable: variables.get(variable[1], ROOT)[:_VALUE_MAX], value)


def _unescape(text: str) -> str:
    """Return a value of a properties file. The detour through UTF-16 joins escaped surrogate pairs."""
    text = _ESCAPE.sub(
        lambda found: chr(int(found[1], 16)) if found[1] else _CONTROLS.get(found[2], found[2]), text
    )
    return text.encode("utf-16", "surrogatepass").decode("utf-16", "replace")


def _translate_ignored(item: str) -> str:
    """Return a regular expression for the classes that an item of Maven's `violationIgnore` names."""
    if item[0].isupper():
        return rf"(?:.*\.)?{re.escape(item)}(?:Check)?"
    if item == "extension":
        return rf"(?!{_CHECKS}).*"
    category = _CHECKS if item == "misc" else rf"{_CHECKS}\.{re.escape(item)}"  # such as `naming`
    package = re.escape(item) if "." in item else category
    return rf"{package}\.[^.]+"
