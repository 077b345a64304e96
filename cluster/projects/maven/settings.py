"""Reads from an evaluated POM the settings with which `mvn test` compiles and runs the tests.

Maven itself never runs, so no difference from it may go unnoticed. Each plugin and parameter is either
applied, or listed here as harmless (without effect on the tests' results), or passed to `skip`, which reports
it to the user as not applied. Unknown and unreadable elements are therefore warnings, and never errors.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from xml.etree.ElementTree import Element

import attrs

from cluster.projects.dependencies import DependencyError, Properties
from cluster.projects.files import read_entries
from cluster.projects.maven.pom import Located, Pom, child_text, is_conditional
from cluster.projects.selection import NameFilter
from cluster.projects.settings import BuildSettings, SettingsBuilder

_PROFILES_MAX = 30
"""Inactive profiles that are examined, at the cost of one evaluation each. All further ones are reported."""
_ARG_LINE_MAX = 4000
_SUREFIRE = "maven-surefire-plugin"
_COMPILER = "maven-compiler-plugin"
_DEFAULT_EXECUTIONS = frozenset({"default-test", "default-compile", "default-testCompile"})
_DEFAULT_NAMES = NameFilter("surefire", ("Test*", "*Test", "*Tests", "*TestCase"))

_HARMLESS_PLUGINS = re.compile(
    r"maven-(?:clean|install|deploy|site|project-info-reports|jar|war|source|javadoc|assembly|shade|release|gpg"
    r"|eclipse|idea|jxr|surefire-report|wrapper|help|enforcer|toolchains|archetype|dependency)-plugin"
    r"|(?:javafx|spring-boot|versions|flatten|jetty|tomcat\d|nexus-staging|central-publishing)-maven-plugin"
    r"|lifecycle-mapping"
)
_HARMLESS_UNTIL_BOUND = re.compile(
    r"maven-(?:resources|antrun|failsafe)-plugin|(?:exec|build-helper)-maven-plugin"
)
"""Plugins that do nothing to the tests unless they have an execution."""
_LATE_PHASES = frozenset({"prepare-package", "package", "install", "deploy", "site", "clean", "none"})
"""Phases that `mvn test` does not reach, so executions in them are harmless."""
_HARMLESS_IN_BUILD = re.compile(
    r"plugins|pluginManagement|finalName|defaultGoal|directory|(?:testS|scriptS|s)ourceDirectory"
    r"|(?:testO|o)utputDirectory|resources|testResources"
)
_HARMLESS_PARAMETERS = {
    _COMPILER: re.compile(
        r"(?:test)?(?:[sS]ource|[tT]arget|[rR]elease)|encoding|show\w+|debug\w*|verbose|optimize|fork|executable"
        r"|compilerVersion|meminitial|maxmem|useIncrementalCompilation|forceJavacCompilerUse|useModulePath"
    ),
    _SUREFIRE: re.compile(
        r"trimStackTrace|printSummary|useFile|redirectTestOutputToFile|report\w+|disableXmlReport|encoding"
        r"|\w+Reporter|testFailureIgnore|failIfNo\w+|useSystemClassLoader|useManifestOnlyJar|useModulePath"
        r"|forkCount|parallel|threadCount\w*|perCoreThreadCount|useUnlimitedThreads|shutdown|forkNode"
    ),
}
_DEFAULTS = {
    **dict.fromkeys(("skip", "skipTests", "skipExec", "skipMain", "failOnWarning"), "false"),
    **dict.fromkeys(("reuseForks", "failOnError"), "true"),
    **dict.fromkeys(("rerunFailingTestsCount", "skipAfterFailureCount"), "0"),
    **{"forkMode": "once", "proc": "none", "workingDirectory": ".", "runOrder": "filesystem"},
}
"""Values with which a parameter changes nothing."""
_USER_PROPERTY = {
    _COMPILER: re.compile(r"maven\.compiler\.(?!.*[vV]ersion$)(\w+)"),
    _SUREFIRE: re.compile(
        r"(?:surefire|maven\.test)\.(?!.*[vV]ersion$|plugin$)(\w+)"
        r"|(argLine|groups|excludedGroups|test|skipTests|enableAssertions|reuseForks)"
    ),
}
"""Properties that set a parameter which the plugin's configuration lacks."""
_LATE_PROPERTY = re.compile(r"@(?=\{)")
"""The start of Surefire's `@{name}`. No plugin changes properties here, so it equals `${name}`."""


def read_settings(pom: Pom) -> BuildSettings:
    """Return the settings of a module. They report each inactive profile that would change them."""
    settings = _Parser(pom).read()
    skipped = []
    for number, (file, profile) in enumerate(each for each in pom.profiles if each.element not in pom.active):
        # An activated profile switches off those that are active by default in its file.
        others = {each.element for each in pom.profiles[:_PROFILES_MAX] if each.file != file} & {*pom.active}
        if number >= _PROFILES_MAX or _Parser(Pom(pom.lineage, others | {profile})).read() != settings:
            kind = "conditional" if is_conditional(profile) else "inactive"
            skipped.append((file, f"{kind} profile {child_text(profile, 'id')[:50]}"))
    return attrs.evolve(settings, not_applied=(*settings.not_applied, *skipped))


class _Parser:
    def __init__(self, pom: Pom) -> None:
        self._pom = pom
        # JaCoCo defines `argLine` while the build runs.
        self._properties = Properties({"argLine": "", **pom.properties})
        self._builder = SettingsBuilder(pom.lineage[0].file)
        self._patterns: dict[str, list[str]] = {}

    def read(self) -> BuildSettings:
        builder = self._builder
        self._read_remote_parent()
        for builder.file, section in self._pom.sections:
            self._check_build(section)
        for plugin, apply in ((_COMPILER, self._apply_compiler), (_SUREFIRE, self._apply_surefire)):
            # The JVM's options come first, because `systemPropertyVariables` replace those of `argLine`.
            merged = sorted(self._merge_configuration(plugin).items(), key=lambda each: each[0] != "argLine")
            for name, values in merged:
                for builder.file, element in values:
                    try:
                        is_known = _HARMLESS_PARAMETERS[plugin].fullmatch(name) or apply(name, element)
                        if not is_known and (
                            len(element) or self._text(element) not in {"", _DEFAULTS.get(name)}
                        ):
                            builder.skip(f"<{element.tag}>")
                    except (DependencyError, ValueError):
                        builder.skip(f"<{element.tag}>")
        self._select_names()
        return builder.finish()

    def _read_remote_parent(self) -> None:
        """Report a parent outside the project, which is not read. Spring Boot's sets one known option."""
        self._builder.file, oldest = self._pom.lineage[-1]
        parent = child_text(oldest, "parent/artifactId")
        if parent == "spring-boot-starter-parent":
            self._builder.update(parameters=True)
        elif parent:
            self._builder.skip(f"the plugins of the parent {parent}")

    def _check_build(self, section: Element) -> None:
        """Report the elements, plugins and executions that could affect the tests."""
        skip = self._builder.skip
        for element in section.iterfind("build/*"):
            if len(element) and not _HARMLESS_IN_BUILD.fullmatch(element.tag):
                skip(f"<{element.tag}>")
        for resource in (*section.iterfind("build/*/resource"), *section.iterfind("build/*/testResource")):
            for name in ("filtering", "targetPath"):
                if child_text(resource, name) not in {"", "false"}:
                    skip(f"<{name}> of resources")
        for path in ("build/plugins", "build/pluginManagement/plugins", "reporting/plugins"):
            for plugin in section.iterfind(f"{path}/plugin"):
                name = child_text(plugin, "artifactId")
                executions = [
                    each
                    for each in plugin.iterfind("executions/execution")
                    if child_text(each, "phase") not in _LATE_PHASES
                ]
                if name in _HARMLESS_PARAMETERS:
                    for each in executions:
                        if (identity := child_text(each, "id") or "default") not in _DEFAULT_EXECUTIONS:
                            skip(f"execution {identity} of {name}")
                elif not _HARMLESS_PLUGINS.fullmatch(name) and (
                    executions or not _HARMLESS_UNTIL_BOUND.fullmatch(name)
                ):
                    skip(name)

    def _merge_configuration(self, plugin: str) -> dict[str, list[Located]]:
        """Return the elements of each parameter that remain after inheritance."""
        merged: dict[str, list[Located]] = {}
        for name, entry in self._pom.declared.items():
            if found := _USER_PROPERTY[plugin].fullmatch(name):
                merged[found[found.lastindex or 0]] = [entry]
        configured: set[str] = set()
        for file, configuration in self._list_configurations(plugin):
            for element in configuration:
                # As in Maven, a later value replaces an earlier one, but maps and appended lists are merged.
                is_added = (
                    element.tag == "systemPropertyVariables" or element.get("combine.children") == "append"
                )
                if not (is_added and element.tag in configured) or element.get("combine.self") == "override":
                    merged[element.tag] = []
                merged[element.tag].append(Located(file, element))
                configured.add(element.tag)
        return merged

    def _list_configurations(self, name: str) -> Iterator[Located]:
        """Yield the configurations of a plugin in ascending precedence."""
        plugins = self._pom.find_plugins(name)
        for file, plugin in plugins:
            yield from (Located(file, each) for each in plugin.iterfind("configuration"))
        for file, plugin in plugins:
            for execution in plugin.iterfind("executions/execution"):
                if child_text(execution, "id") in _DEFAULT_EXECUTIONS:
                    yield from (Located(file, each) for each in execution.iterfind("configuration"))

    def _text(self, element: Element) -> str:
        text = _LATE_PROPERTY.sub("$", (element.text or "").strip())
        return self._properties.expand(text, element.tag)

    def _list(self, element: Element) -> list[str]:
        """Return the items of a parameter, which are child elements or separated by commas."""
        texts = map(self._text, element if len(element) else [element])
        return [item.strip() for text in texts for item in text.split(",") if item.strip()]

    def _apply_compiler(self, name: str, element: Element) -> bool:
        builder = self._builder
        if name in {"parameters", "enablePreview"}:
            if self._text(element) == "true":
                builder.add_compiler_options(["-parameters" if name == "parameters" else "--enable-preview"])
        elif name in {"compilerArgs", "compilerArgument", "testCompilerArgument"}:
            texts = map(self._text, element if len(element) else [element])
            builder.add_compiler_options(word for text in texts for word in text.split())
        elif name in {"compilerArguments", "testCompilerArguments"}:
            builder.add_compiler_options(f"-{each.tag} {self._text(each)}".strip() for each in element)
        else:
            return False
        return True

    def _apply_surefire(self, name: str, element: Element) -> bool:
        builder = self._builder
        if name == "argLine":
            self._read_arguments(element)
        elif name in {"systemPropertyVariables", "systemProperties", "properties"}:
            for entry in element:
                self._read_property(entry, is_system=name != "properties")
        elif name in {"groups", "excludedGroups"}:
            if expressions := self._list(element):
                builder.add_tags(f"<{name}>", expressions, exclude=name != "groups")
        elif name in {"includes", "excludes", "test"}:
            patterns = self._list(element)
            if any("%regex" in each for each in patterns):
                return False
            self._patterns.setdefault(name, []).extend(patterns)
        elif name == "enableAssertions":
            builder.update(assertions=self._text(element) != "false")
        else:
            return False
        return True

    def _read_arguments(self, element: Element) -> None:
        """Apply each option whose properties are defined, and report the others."""
        words = []
        for word in shlex.split(_LATE_PROPERTY.sub("$", (element.text or "")[:_ARG_LINE_MAX])):
            try:
                text = self._properties.expand(word, "argLine")
            except DependencyError:
                self._builder.skip(f"{word.partition('=')[0]} in <argLine>")
            else:
                words += shlex.split(text) if word.startswith("${") else [text]
        if len(element.text or "") > _ARG_LINE_MAX:
            raise ValueError("the options are too long")
        self._builder.add_jvm_options(words)

    def _read_property(self, entry: Element, *, is_system: bool) -> None:
        value = entry.find("value")
        name = entry.tag if value is None else child_text(entry, "name")
        try:
            text = self._text(entry if value is None else value)
        except DependencyError:
            self._builder.skip(f"property {name}")
            return
        if is_system:
            self._builder.set_property(name, text)
        elif name == "configurationParameters":  # JUnit reads system properties too
            for key, setting in read_entries(text):
                self._builder.set_property(key, setting)
        else:
            self._builder.skip(f"property {name}")

    def _select_names(self) -> None:
        """Select tests as Surefire does: `<test>` overrides both `<includes>` and `<excludes>`."""
        patterns = self._patterns
        listed = patterns.get("test") or patterns.get("includes", [])
        includes = tuple(each for each in listed if not each.startswith("!"))
        excludes = tuple(each[1:] for each in listed if each.startswith("!"))
        excludes += () if patterns.get("test") else tuple(patterns.get("excludes", ()))
        self._builder.update(
            filters=(NameFilter("surefire", includes, excludes),) if includes or excludes else (),
            default_filter=None if listed else _DEFAULT_NAMES,
            # Surefire excludes `**/*$*` by default. Any `<excludes>` replaces that pattern.
            skips_nested=not patterns.get("test") and "excludes" not in patterns,
            implicit_properties={"basedir": "."},
        )
