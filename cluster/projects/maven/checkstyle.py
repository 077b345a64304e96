"""The settings of `maven-checkstyle-plugin` in an evaluated POM, as its goal `check` applies them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from xml.etree.ElementTree import Element

import attrs

from cluster.projects.checkstyle import (
    ARTIFACT,
    GROUP,
    MAIN,
    ROOT,
    TEST,
    CheckstyleRun,
    CheckstyleSettings,
)
from cluster.projects.dependencies import Dependency, DependencyError, Properties, validate
from cluster.projects.files import read_entries
from cluster.projects.maven.dependencies import read_dependency
from cluster.projects.maven.pom import Pom, child_text
from cluster.wire.runtimes import parse_version

PLUGIN = "maven-checkstyle-plugin"

_DEFAULT_VERSIONS = (
    ("3.2", "9.3"),
    ("3.1.1", "8.29"),
    ("3.1", "8.19"),
    ("3", "6.18"),
    ("2.17", "6.11.2"),
    ("2.16", "6.2"),
    ("2.15", "6.1.1"),
    ("2.14", "5.8"),
    ("0", "5.7"),
)
"""Releases of the plugin, each with the Checkstyle that it and its successors bring."""

_DEFAULT_CONFIG = "sun_checks.xml"
_RUNS_MAX = 10
_DEPTH_MAX = 10
_ESCAPES = {ord(character): f"&#{ord(character)};" for character in '&<"\t\n\r'}
"""For the values of attributes. `xml.sax.saxutils` would import an HTTP client."""

_USER_PROPERTIES = {
    "checkstyle.config.location": "configLocation",
    "checkstyle.properties.location": "propertiesLocation",
    "checkstyle.suppressions.location": "suppressionsLocation",
    "checkstyle.suppression.expression": "suppressionsFileExpression",
    "checkstyle.header.file": "headerLocation",
    "checkstyle.violation.ignore": "violationIgnore",
    "project.build.sourceEncoding": "inputEncoding",
    **{
        f"checkstyle.{name}": name
        for name in ("skip", "includes", "excludes", "violationSeverity", "maxAllowedViolations")
    },
}
"""Properties that set a parameter which the plugin's configuration lacks."""

_HARMLESS = re.compile(
    r"consoleOutput|failOnViolation|failsOnError|logViolation\w+|output\w+|useFile|cacheFile|rulesFiles|linkXRef"
    r"|xref\w+|enable\w+|treeWalkerNames|omitIgnoredModules|excludeGeneratedSources|checkstyleRulesHeader"
    r"|resourceExcludes"
)
"""Parameters of reports and of the build's outcome. Only `assignment.yml` gives points."""

_DEFAULTS = {
    **dict.fromkeys(("includeResources", "includeTestResources", "skipExec"), "false"),
    "maxAllowedViolations": "0",
}
"""Values with which a parameter changes nothing."""

_DOCTYPE = (
    '<!DOCTYPE module PUBLIC "-//Puppy Crawl//DTD Check Configuration 1.3//EN" '
    '"https://checkstyle.org/dtds/configuration_1_3.dtd">\n'
)
"""The older public id, which all releases of Checkstyle resolve from their jar."""


def read_checkstyle(pom: Pom, folders: Sequence[str]) -> CheckstyleSettings | None:
    """Return the settings of a module, given the folder of each POM of its lineage; None without the plugin.

    Raises:
        DependencyError: its properties are circular, or too long.
    """
    plugins = [each.element for each in pom.find_plugins(PLUGIN)]
    if not any(each.find(".//configuration") is not None for each in plugins):
        plugins = [each.element for each in pom.find_plugins(PLUGIN, ["reporting"])] + plugins
    if not plugins:
        return None
    properties = {
        **pom.properties,
        **dict.fromkeys(("basedir", "project.basedir", "pom.basedir"), folders[0]),
        **dict.fromkeys(("maven.multiModuleProjectDirectory", "session.executionRootDirectory"), ROOT),
        **{"project.build.sourceDirectory": MAIN, "project.compileSourceRoots": MAIN},
        **{"project.build.testSourceDirectory": TEST, "project.testCompileSourceRoots": TEST},
    }
    if len(folders) > 1:
        properties["project.parent.basedir"] = folders[1]
    return attrs.evolve(_Parser(properties).read(plugins), search_path=tuple(folders))


class _Parser:
    def __init__(self, properties: Mapping[str, str]) -> None:
        self._properties = properties
        self._not_applied: list[str] = []
        self._expander = Properties(properties)

    def read(self, plugins: Sequence[Element]) -> CheckstyleSettings:
        common = {}
        for name, parameter in _USER_PROPERTIES.items():
            if name in self._properties:
                common[parameter] = Element(parameter)
                common[parameter].text = self._properties[name]
        common |= _merge_configurations(plugins)
        executions: dict[str, list[Element]] = {}
        for plugin in plugins:
            for execution in plugin.iterfind("executions/execution"):
                executions.setdefault(child_text(execution, "id") or "default", []).append(execution)
        bound = [
            common | _merge_configurations(each) for name, each in executions.items() if _is_run(name, each)
        ]
        if len(bound) > _RUNS_MAX:
            raise DependencyError(f"{PLUGIN} has more than {_RUNS_MAX} executions: merge them")
        enabled = [each for each in bound or [common] if self._text(each.pop("skip", None)) != "true"]
        runs = tuple(dict.fromkeys(map(self._read_run, enabled or [common])))
        version, extensions = self._read_artifacts(plugins)
        skipped = tuple(dict.fromkeys(self._not_applied))
        return CheckstyleSettings(version, runs, extensions, is_skipped=not enabled, not_applied=skipped)

    def _read_artifacts(self, plugins: Sequence[Element]) -> tuple[str, tuple[Dependency, ...]]:
        release = self._expand(
            next(filter(None, (child_text(each, "version") for each in plugins[::-1])), "")
        )
        version = next(
            default
            for first, default in _DEFAULT_VERSIONS
            if not release[:1].isdigit() or parse_version(release) >= parse_version(first)
        )
        artifacts = {}
        for plugin in plugins:
            for entry in map(read_dependency, plugin.iterfind("dependencies/dependency")):
                group, artifact, number = map(self._expand, (entry.group, entry.artifact, entry.version))
                with suppress(DependencyError):
                    if number:
                        artifacts[group, artifact] = validate(
                            attrs.evolve(entry, group=group, artifact=artifact, version=number, scope="")
                        )
                        continue
                self._not_applied.append(f"the dependency {artifact}:{number}")
        own = artifacts.pop((GROUP, ARTIFACT), None)
        return own.version if own else version, tuple(artifacts.values())

    def _read_run(self, parameters: Mapping[str, Element]) -> CheckstyleRun:
        remaining = dict(parameters)
        remaining.pop("skip", None)

        def take(name: str) -> str:
            return self._text(remaining.pop(name, None))

        def take_list(*names: str) -> tuple[str, ...]:
            elements = [remaining.pop(name) for name in names if name in remaining]
            texts = (self._text(each) for element in elements for each in (list(element) or [element]))
            return tuple(item.strip() for text in texts for item in text.split(",") if item.strip())

        folders = take_list("sourceDirectories", "sourceDirectory") or (MAIN,)
        tests = take_list("testSourceDirectories", "testSourceDirectory") or (TEST,)
        suppressions = take("suppressionsLocation") or take("suppressionsFile")
        severity = take("violationSeverity") or "error"
        if severity not in {"error", "warning", "info"}:
            self._not_applied.append("<violationSeverity>")
            severity = "error"
        if take("includeTestSourceDirectory") == "true":
            folders += tests
        rules = remaining.pop("checkstyleRules", ())
        run = CheckstyleRun(
            take("configLocation") or _DEFAULT_CONFIG,
            folders,
            rules="".join(_DOCTYPE + "".join(self._write_rules(each, 0)) for each in rules),
            suppressions=suppressions,
            properties={
                "checkstyle.cache.file": "checkstyle-cachefile",
                **dict(read_entries(take("propertyExpansion"))),
            },
            properties_file=take("propertiesLocation"),
            file_properties={
                "checkstyle.header.file": take("headerLocation") or "LICENSE.txt",
                take("suppressionsFileExpression") or "checkstyle.suppressions.file": suppressions,
            },
            includes=take_list("includes"),
            excludes=take_list("excludes"),
            encoding=next(filter(None, [take("encoding"), take("inputEncoding")]), ""),
            severity=severity,
            ignored=take_list("violationIgnore"),
        )
        self._not_applied += [
            f"<{name}>"
            for name, element in remaining.items()
            if not _HARMLESS.fullmatch(name)
            and (len(element) or self._text(element) not in {"", _DEFAULTS.get(name)})
        ]
        return run

    def _write_rules(self, element: Element, depth: int) -> Iterator[str]:
        if depth > _DEPTH_MAX:
            raise DependencyError("<checkstyleRules> is nested too deeply: correct it")
        values = "".join(
            f' {name}="{self._expand(value).translate(_ESCAPES)}"' for name, value in element.items()
        )
        yield f"<{element.tag}{values}>"
        for child in element:
            yield from self._write_rules(child, depth + 1)
        yield f"</{element.tag}>\n"

    def _text(self, element: Element | None) -> str:
        return "" if element is None else self._expand(element.text or "").strip()

    def _expand(self, text: str) -> str:
        """Replace the properties that the POM defines. Maven leaves the others, for Checkstyle to expand."""
        return self._expander.expand(text, PLUGIN, keeps_undefined=True)


def _merge_configurations(owners: Iterable[Element]) -> dict[str, Element]:
    return {element.tag: element for owner in owners for element in owner.iterfind("configuration/*")}


def _is_run(name: str, declarations: Sequence[Element]) -> bool:
    """Whether an execution runs Checkstyle, given its declarations in ascending precedence."""
    goals = {(goal.text or "").strip() for each in declarations for goal in each.iterfind("goals/goal")}
    phase = next(filter(None, (child_text(each, "phase") for each in reversed(declarations))), "")
    return phase != "none" and (name == "default-cli" or not goals.isdisjoint({"check", "checkstyle"}))
