"""Reading the dependencies of a Gradle script."""

import re

import pytest

from cluster.projects.dependencies import Dependency, DependencyError
from tests.support.projects.build_files import coordinates, read_gradle


@pytest.mark.parametrize(
    "script",
    [
        "dependencies { implementation 'a:b:1' }",
        "dependencies { implementation'a:b:1' }",
        '\ufeffdependencies\r\n{\r\n  testImplementation(\r\n"a:b:1") // api "c:d:1"\r\n}',
        "dependencies { compile group: 'a',\n name: 'b', version: '1' }",
        'dependencies { api(group = "a", name = "b", version = "1") }',
        'ext { v = "1" }\ndependencies { api "a:b:${v}"; checkstyle "c:d:1" }',
        'val v: String = "1"\ndependencies { api("a:b:$v") /* } */ }',
        'val mockitoAgent = configurations.create("mockitoAgent")\ndependencies { api("a:b:1")\n'
        '@Suppress("UnstableApiUsage")\nmockitoAgent("c:d:1") { isTransitive = false } }',
        "configurations { mockitoAgent }\ndependencies { api 'a:b:1'; mockitoAgent 'c:d:1' }",
        "dependencies { api 'a:b:1' }\ntesting.suites { test { useJUnit() }; slow { useJUnit '4.1' } }",
        "buildscript { dependencies { classpath 'c:d:1' } }\ndependencies { api 'a:b:1' }\ntest { x 'y' }",
    ],
)
def test_plain_gradle_declarations_are_read(script):
    assert coordinates(read_gradle(script)) == ["a:b:1"]


JUPITER = "org.junit.jupiter:junit-jupiter:6.0.1"


@pytest.mark.parametrize(
    ("suite", "declared"),
    [
        ("test { useJUnitJupiter('6.0.1') }", JUPITER),
        ("test { useJUnitJupiter v }", JUPITER),
        ('val test by getting(JvmTestSuite::class) { useJUnitJupiter("6.0.1") }', JUPITER),
        ('named<JvmTestSuite>("test") { useJUnit("4.13.2") }', "junit:junit:4.13.2"),
    ],
)
def test_the_test_suites_version_of_junit_is_a_dependency(suite, declared):
    read = read_gradle(f"def v = '6.0.1'\ntesting {{ suites {{ {suite} }} }}")
    assert (coordinates(read), read.dependencies[0].scope) == ([declared], "test")


def test_the_test_suites_version_of_junit_precedes_that_of_a_platform():
    read = read_gradle(
        "dependencies { api platform('a:bom:1'); testImplementation 'org.junit.jupiter:junit-jupiter' }\n"
        "testing.suites.test.useJUnitJupiter('6.0.1')"
    )
    assert (coordinates(read), [each.version for each in read.managed]) == ([JUPITER], ["6.0.1", "1"])


def test_a_dynamic_gradle_version_becomes_a_range():
    assert coordinates(read_gradle("dependencies { api 'a:b:5.+' }")) == ["a:b:[5,5.999999]"]


def test_gradle_platforms_and_exclusions_are_read():
    read = read_gradle("dependencies { api platform('a:bom:1')\n api('a:b') { exclude group: 'c' } }")
    assert read.managed == (Dependency("a", "bom", "1", type="pom", scope="import"),)
    assert read.dependencies == (Dependency("a", "b", scope="compile", exclusions=(("c", "*"),)),)


@pytest.mark.parametrize(
    ("script", "named"),
    [
        ("dependencies {\n api project(':core') }", "line 2: `api project(':core')`"),
        ("dependencies { api 'a:b:' + v }", "api 'a:b:' + v"),
        ("dependencies { if (x) { api 'a:b:1' } }", "if (x)"),
        ("def v = '1'\nif (x) { v = '2' }\ndependencies { api \"a:b:$v\" }", "uses `v`"),
        ("subprojects { dependencies { api 'a:b:1' } }", "indirectly"),
        ("apply from: 'more.gradle'", "more.gradle"),
        ("configurations.all { exclude group: 'a' }", "exclude group"),
        ("dependencies { annotationProcessor 'a:b:1' }", "annotation processor"),
        ("dependencies { api libs.guava }", "libs.versions.toml"),
        ("dependencies { api 'a:b:1'; api 'a:b:2' }", "both a:b:1 and a:b:2"),
        ("dependencies { api 'a:b:1'", "unclosed"),
        ("testing.suites.test { useJUnitJupiter(findVersion()) }", "not a constant string"),
    ],
)
def test_other_gradle_declarations_are_refused_by_name(script, named):
    with pytest.raises(DependencyError, match=re.escape(named)):
        read_gradle(script)
