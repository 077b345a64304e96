"""Fuzz targets for the readers of build files and of javac's messages."""

from __future__ import annotations

from contextlib import suppress
from itertools import starmap

from cluster.api.system_properties import property_error
from cluster.java_releases import describe_need, find_newer_feature
from cluster.projects.checkstyle import ROOT
from cluster.projects.dependencies import DependencyError
from cluster.projects.gradle import (
    checkstyle as gradle_checkstyle,
)
from cluster.projects.gradle import (
    dependencies as gradle_dependencies,
)
from cluster.projects.gradle import (
    layout as gradle_layout,
)
from cluster.projects.gradle import (
    settings as gradle_settings,
)
from cluster.projects.gradle.script import Script, ScriptFile, read_catalog
from cluster.projects.maven import (
    checkstyle as maven_checkstyle,
)
from cluster.projects.maven import (
    dependencies as maven_dependencies,
)
from cluster.projects.maven import (
    layout as maven_layout,
)
from cluster.projects.maven import (
    settings as maven_settings,
)
from cluster.projects.maven.dependencies import write_pom
from cluster.projects.maven.pom import parse_pom
from cluster.source.deselection import deselect_tests
from cluster.source.timeouts import find_timeouts
from tests.fuzz.target import Target, require


def _evaluate_script(text: str) -> Script:
    return Script([ScriptFile("build.gradle", text)])


def read_build(data: bytes) -> None:
    """Read any text as each kind of build file."""
    text = data.decode(errors="replace")
    with suppress(DependencyError):
        read_catalog(text)
    with suppress(DependencyError):
        maven_layout.read_layout(parse_pom(text))
    with suppress(DependencyError):
        gradle_layout.read_layout(_evaluate_script(text))
    for read in (
        lambda: maven_dependencies.read_dependencies(parse_pom(text)),
        lambda: gradle_dependencies.read_dependencies(_evaluate_script(text)),
    ):
        with suppress(DependencyError):
            require("$" not in write_pom(read().expand()), "Maven has no property left to expand")


def read_settings(data: bytes) -> None:
    """Read the test settings of any text, as a build file and as a test's source."""
    text = data.decode(errors="replace")
    for read in (
        lambda: maven_settings.read_settings(parse_pom(text)),
        lambda: gradle_settings.read_settings(_evaluate_script(text)),
    ):
        with suppress(DependencyError):
            settings = read()
            settings.selects("a.BTest$C", "d", {"e"})
            require(len(settings.warnings) <= 1, "a file has one warning")
            require(not any(starmap(property_error, settings.properties.items())), "properties are accepted")
    require(find_timeouts([text]).longest_s >= 0, "a timeout is a number")
    edited = deselect_tests({"A.java": text}, lambda _test: True)["A.java"]
    require(edited.count("\n") == text.count("\n"), "lines keep their numbers")


def read_checkstyle(data: bytes) -> None:
    """Read the settings of Checkstyle from any text, as each kind of build file."""
    text = data.decode(errors="replace")
    for read in (
        lambda: maven_checkstyle.read_checkstyle(parse_pom(text), [ROOT]),
        lambda: gradle_checkstyle.read_checkstyle(_evaluate_script(text)),
    ):
        with suppress(DependencyError):
            settings = read()
            require(settings is None or all(run.config for run in settings.runs), "a run has a configuration")


def read_errors(data: bytes) -> None:
    """Look for a hint in any text."""
    if feature := find_newer_feature(data.decode(errors="replace"), 17):
        require(len(describe_need(feature, 17)) < 400, "a hint is short")


def _build_seeds() -> tuple[bytes, ...]:
    return (
        b"<project><properties><v>1</v></properties><dependencies><dependency><groupId>a</groupId>"
        b"<artifactId>b</artifactId><version>${v}</version></dependency></dependencies></project>",
        b"def v = '1'\ndependencies { api(\"a:b:$v\") { exclude group: 'c' }\n api platform('a:c:1') }",
        b"sourceSets { test { java.srcDirs = ['a', file(v + '/b').path] } }\nsourceCompatibility = 1.8",
        b'[versions]\nv = "1"\n[libraries]\nb = { module = "a:b", version.ref = "v" }\n[bundles]\nx = ["b"]',
    )


def _settings_seeds() -> tuple[bytes, ...]:
    return (
        b"<project><build><plugins><plugin><artifactId>maven-surefire-plugin</artifactId><configuration>"
        b"<argLine>-Da='b c' ${d} -Xmx1g</argLine><groups>a | !b</groups><excludes><exclude>**/A*</exclude>"
        b"</excludes></configuration></plugin></plugins></build><profiles><profile/></profiles></project>",
        b"def v = '1'\ntest { useJUnitPlatform { excludeTags 'a' }\n systemProperty 'b', \"$v\" }",
        b"final class A { final int T = 2 * 3; @Test @Tag(B.C) @Timeout(T) void a() { "
        b"assertTimeout(ofMillis(T), x); } @Nested class B { @Test(timeout = 5) void b() { } } }",
    )


def _checkstyle_seeds() -> tuple[bytes, ...]:
    return (
        b"<project><properties><v>9</v></properties><build><plugins><plugin><artifactId>maven-checkstyle-plugin"
        b"</artifactId><version>${v}</version><configuration><checkstyleRules><module name='${v}'/>"
        b"</checkstyleRules><excludes>a,b</excludes></configuration><executions><execution><goals><goal>check"
        b"</goal></goals></execution></executions></plugin></plugins></build></project>",
        b"apply plugin: 'checkstyle'\ndef v = '1'\n"
        b'checkstyle { toolVersion v; configFile file("$rootDir/a")\n'
        b"configProperties = [a: v + 'b'] }\ncheckstyleMain { exclude('a') }",
    )


def _error_seeds() -> tuple[bytes, ...]:
    return (
        b"A.java:1: error: cannot find symbol\nx\n^\n  symbol: method getFirst()\n  location: class List",
    )


TARGETS = (
    Target("build", "literal coordinates, or a DependencyError", read_build, _build_seeds),
    Target("build-settings", "valid settings, or a DependencyError", read_settings, _settings_seeds),
    Target("checkstyle", "runs, or a DependencyError", read_checkstyle, _checkstyle_seeds),
    Target("hint", "a short hint, or none", read_errors, _error_seeds),
)
