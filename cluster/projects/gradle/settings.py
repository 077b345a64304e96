"""The settings with which `gradle test` compiles and runs the tests of an evaluated script."""

from __future__ import annotations

import re
from typing import Literal

from cluster.projects.dependencies import DependencyError
from cluster.projects.gradle.dependencies import SUITE_FRAMEWORK
from cluster.projects.gradle.script import Script, ScriptFile, Statement, task_pattern
from cluster.projects.gradle.values import VALUE_MAX, list_strings
from cluster.projects.selection import ENGINE_TAG, NameFilter
from cluster.projects.settings import BuildSettings, SettingsBuilder

_TEST = task_pattern("test", "Test")
_COMPILE = task_pattern("compileJava|compileTestJava", "JavaCompile")
_HARMLESS_PLUGINS = re.compile(
    r"(?:java|java-library|application|base|idea|eclipse|eclipse-wtp|war|maven|maven-publish"
    r"|signing|distribution|project-report|jvm-test-suite)|(?:.*\.)?(?:shadow|versions|test-logger|jlink)"
    r"|toolchains\..*"
)
_HARMLESS = re.compile(
    r"(?:import|def|val|var|final|String|println|group|version|description|repositories|dependencies|buildscript"
    r"|configurations|ext|extra|(?:source|target)Compatibility|mainClassName|application\w*|archivesBaseName"
    r"|base|defaultTasks|idea|eclipse|publishing|signing|distributions|artifacts|testlogger|jlink"
    r"|java\.(?:toolchain|(?:source|target)Compatibility|with\w+Jar|modularity))\b"
    r"|(?:tasks\.)?(?:(?:named|getByName|withType)[<(]['\"]?)?"
    r"(?i:jar|war|shadowJar|run|javaExec|javadoc|wrapper|clean|eclipse|idea|dist\w+|startScripts|build|check)\b"
    r"|sourceSets\.(?:main|test)\.(?:java|resources)\.(?:srcDirs?|setSrcDirs)\b"
    r"|(?:tasks\.)?(?:assemble|withType[<(](?:AbstractArchiveTask|Zip|Tar))\b"
    rf"|{SUITE_FRAMEWORK.pattern}"
    r"|(?:plugins|tasks|java|sourceSets(?:\.(?:main|test)(?:\.(?:java|resources))?)?)$"
)
_NEW_TASK = re.compile(r"(?:task[ (]|tasks\.(?:register|create)\b(?:<\w+>)? ?\(?) ?['\"]?(\w+)")
_HARMLESS_IN_TEST = re.compile(
    r"$|(?:use(?:JUnitPlatform|JUnit)(?: ?\(\))?|filter|options)$|(?:testLogging|reports|outputs|finalizedBy"
    r"|(?:before|after)(?:Test|Suite)|onOutput|addTestListener|ignoreFailures|maxParallelForks|minHeapSize"
    r"|description|group|defaultCharacterEncoding|jacoco|failOnNoDiscoveredTests"
    r"|(?:filter\.)?(?:is|set)?[fF]ailOnNoMatchingTests)\b|dependsOn\W+cleanTest\W*$"
)
_HARMLESS_IN_COMPILE = re.compile(
    r"$|options$|(?:source|target)Compatibility\b"
    r"|options\*?\.(?:is|set)?(?i:encoding|release|deprecation|warnings|debug\w*|fork\w*|incremental|verbose)\b"
)
_FRAMEWORK = re.compile(r"(?:use(?:JUnitPlatform|JUnit)(?: ?\(\))?|options)\.")
_SETTING = re.compile(r"(?:filter\.|options\*?\.)?\w+")
_TAGS = re.compile(r"(in|ex)clude(Tags|Categories|Engines)")
_TASK_FILTERS = ("filter.includeTestsMatching", "filter.excludeTestsMatching", "includeTags", "excludeTags")
_USUAL_CLASSES = re.compile(
    r"(?:classpath|testClassesDirs) ?= ?(?:sourceSets|tasks)\W+test\b|(?:should|must)Run"
)


def read_settings(script: Script) -> BuildSettings:
    reader = _Parser(script)
    for statement in script.list_statements():
        reader.builder.file = statement.file
        reader.read(statement)
    return reader.finish()


def read_task_filters(file: str, text: str, task: str) -> list[list[str]] | None:
    """Return the included and excluded names, and then tags, of a test task that a script declares.

    The result is None if there is no such task, or if it does more than select tests.
    """
    filters: dict[str, list[str]] = {}
    try:
        for statement in Script([ScriptFile(file, text)]).list_statements():
            declared = _NEW_TASK.match(statement.text)
            head = re.match(r"(?:tasks\.)?[^.]*\bTest\b(?:\.class|::class)?[^.]*(?:\.|$)", statement.text)
            if not (declared and head and declared[1] == task):
                continue
            inner = statement.after(head)
            inner = inner.after(framework) if (framework := _FRAMEWORK.match(inner.text)) else inner
            is_harmless = _HARMLESS_IN_TEST.match(inner.text) or _USUAL_CLASSES.match(inner.text)
            filters.setdefault("" if is_harmless else inner.name, []).extend(
                () if is_harmless else list_strings(inner.arguments)
            )
    except (DependencyError, ValueError):
        return None
    is_known = filters and filters.keys() <= {"", *_TASK_FILTERS}
    return [filters.get(name, []) for name in _TASK_FILTERS] if is_known else None


class _Parser:
    def __init__(self, script: Script) -> None:
        self.builder = SettingsBuilder("")
        self._script = script
        self._patterns: dict[tuple[Literal["files", "names"], bool], list[str]] = {}

    def read(self, statement: Statement) -> None:
        skip = self.builder.skip
        text = statement.text
        if len(text) > VALUE_MAX:
            skip(_head(text))
        elif (task := _TEST.match(text)) and _COMPILE.match(text, task.end()):
            self.read(statement.after(task))  # a name that the task lacks refers to the project
        elif task:
            inner = statement.after(task)
            framework = _FRAMEWORK.match(inner.text)
            self._configure(inner.after(framework) if framework else inner, "test", _HARMLESS_IN_TEST)
        elif task := _COMPILE.match(text):
            self._configure(statement.after(task), "compileJava", _HARMLESS_IN_COMPILE)
        elif plugin := statement.plugin:
            if not _HARMLESS_PLUGINS.fullmatch(plugin):
                skip(plugin)
            if plugin == "org.springframework.boot":
                self.builder.update(parameters=True)
        elif task := _NEW_TASK.match(text):  # another task matters only if `test` depends on it
            if re.match(r"[^.]*\bTest\b", text.removeprefix("tasks.")):
                skip(f"task {task[1]}")
        elif not _HARMLESS.match(text) or re.match(r"va[lr] \w+ by (?:tasks\.)?\w+\(Test\b", text):
            skip(_head(text))

    def _configure(self, statement: Statement, task: str, harmless: re.Pattern[str]) -> None:
        if harmless.match(statement.text):
            return
        try:
            values = [self._script.localize(each) for each in list_strings(statement.arguments)]
            if not values:
                raise ValueError("no value")
            self._apply(statement.name.replace("*", ""), values)
        except ValueError:
            setting = _SETTING.match(statement.text)
            self.builder.skip(f"{task}.{setting[0] if setting else _head(statement.text)}")

    def _apply(self, name: str, values: list[str]) -> None:
        builder = self.builder
        if name == "options.compilerArgs":
            builder.add_compiler_options(values)
        elif name in {"jvmArgs", "setJvmArgs"}:
            builder.add_jvm_options(values)
        elif name in {"systemProperty", "systemProperties"}:
            for key, value in list(zip(values[::2], values[1::2], strict=True)):
                builder.set_property(key, value)
        elif name == "maxHeapSize":
            builder.add_jvm_options(f"-Xmx{value}" for value in values)
        elif name == "enableAssertions":
            builder.update(assertions=values != ["false"])
        elif tags := _TAGS.fullmatch(name):
            prefix = ENGINE_TAG if tags[2] == "Engines" else ""
            builder.add_tags(f"test.{name}", [prefix + each for each in values], exclude=tags[1] == "ex")
        elif name in {"include", "exclude"}:
            self._patterns.setdefault(("files", name == "exclude"), []).extend(values)
        elif name in {"filter.includeTestsMatching", "filter.excludeTestsMatching"}:
            self._patterns.setdefault(("names", "exclude" in name), []).extend(values)
        elif (name, values) not in (("failFast", ["false"]), ("forkEvery", ["0"])):
            raise ValueError("unknown")

    def finish(self) -> BuildSettings:
        patterns = self._patterns
        filters = (
            NameFilter(syntax, *(tuple(patterns.get((syntax, exclude), ())) for exclude in (False, True)))
            for syntax in dict.fromkeys(syntax for syntax, _exclude in patterns)
        )
        self.builder.update(filters=tuple(filters))
        return self.builder.finish()


def _head(text: str) -> str:
    """Return the name by which a warning refers to a statement."""
    found = re.match(r"(?:(?:tasks|sourceSets|java)\.)?\w+(?: from| ?[<(]['\"]?[\w.]+['\"]?[>)])?", text)
    return found[0].removeprefix("tasks.") if found else text[:30]
