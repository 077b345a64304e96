"""Reading dependencies from POMs, Gradle scripts and coordinates."""

import re

import pytest

from cluster.dependencies import (
    Declarations,
    Dependency,
    DependencyError,
    parse_coordinate,
    read_build_file,
    read_gradle,
    read_pom,
    resolve,
)
from cluster.dependencies.maven_errors import explain_failure
from cluster.dependencies.pom import write_pom

AB = "<groupId>a</groupId><artifactId>b</artifactId>"


def pom(version="1", more="", inside=""):
    return (
        f'<project xmlns="http://maven.apache.org/POM/4.0.0">{more}<dependencies><dependency>{AB}'
        f"<version>{version}</version>{inside}</dependency></dependencies></project>"
    )


def coordinates(declarations):
    return [str(entry) for entry in declarations.expand().dependencies]


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.mark.parametrize(
    "text", ["a", "a:b", "a::1", "a:b:jar:1", "a:b:1:c:d", "../a:b:1", "a:b:${x}", "a:b:1.+"]
)
def test_an_invalid_coordinate_is_refused(text):
    with pytest.raises(DependencyError, match="write"):
        parse_coordinate(text)


def test_an_added_dependency_replaces_the_declared_version():
    assert coordinates(read_pom(pom()).add(parse_coordinate("a:b:2"), parse_coordinate("a:b:1:c"))) == [
        "a:b:2",
        "a:b:1:c",
    ]


def test_properties_are_expanded_in_a_pom_with_bom_and_crlf():
    more = "<version>3</version>\r\n<properties><v>${project.version}.1</v></properties>"
    text = '\ufeff<?xml version="1.0" encoding="ISO-8859-1"?>\r\n' + pom(" ${v}\r\n", more)
    assert coordinates(read_pom(text)) == ["a:b:3.1"]


def test_the_generated_pom_has_dependencies_only():
    more = "<build><plugins/></build><repositories><repository><url>u</url></repository></repositories>"
    written = write_pom(read_pom(pom(more=more, inside="<scope>test</scope>")).expand())
    assert read_pom(written).dependencies == (Dependency("a", "b", "1", scope="test"),)
    assert not re.search("build|repositor|propert", written)


def profile(activation):
    return (
        f"<properties><v>1</v></properties><profiles><profile><id>p</id><activation>{activation}</activation>"
        "<properties><v>2</v></properties></profile></profiles>"
    )


def test_only_default_profiles_apply():
    assert coordinates(read_pom(pom("${v}", profile("<activeByDefault>true</activeByDefault>")))) == ["a:b:2"]
    assert coordinates(read_pom(pom("${v}", profile("<property><name>ci</name></property>")))) == ["a:b:1"]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        (pom("${env.HOME}"), r"a:b uses the property \$\{env.HOME\}"),
        (pom("${v}", "<properties><v>${v}</v></properties>"), "circular"),
        (pom("${v}", profile("<jdk>17</jdk>")), "profile 'p'"),
        (pom(""), "a:b has no version"),
        (
            pom(inside="<scope>system</scope><systemPath>/x.jar</systemPath>"),
            "/x.jar, which is not a jar inside",
        ),
        ('<!DOCTYPE p [<!ENTITY e "x">]><project/>', "entities"),
        ("<project>", "not well-formed"),
        ("<html/>", "not a POM"),
    ],
)
def test_a_pom_that_cannot_be_followed_is_refused(text, message):
    with pytest.raises(DependencyError, match=message):
        resolve(read_pom(text))


def test_a_parent_on_disk_is_inherited(tmp_path):
    identity = "<groupId>g</groupId><artifactId>p</artifactId><version>1</version>"
    child = f"<project><parent>{identity}</parent><properties><v>2</v></properties></project>"
    write(
        tmp_path, {"pom.xml": pom("${v}", f"{identity}<properties><v>1</v></properties>"), "m/pom.xml": child}
    )
    declarations = read_build_file(tmp_path / "m/pom.xml")
    assert (coordinates(declarations), declarations.parent) == (["a:b:2"], None)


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
        "buildscript { dependencies { classpath 'c:d:1' } }\ndependencies { api 'a:b:1' }\ntest { x 'y' }",
    ],
)
def test_plain_gradle_declarations_are_read(script):
    assert coordinates(read_gradle(script)) == ["a:b:1"]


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
    ],
)
def test_other_gradle_declarations_are_refused_by_name(script, named):
    with pytest.raises(DependencyError, match=re.escape(named)):
        read_gradle(script)


def test_a_subproject_uses_the_roots_catalog_and_properties(tmp_path):
    catalog = """[versions]\nj = "5.1"
        [libraries]\njunit-jupiter = { module = "org.junit.jupiter:junit-jupiter", version.ref = "j" }"""
    script = """dependencies { testImplementation(libs.junit.jupiter); api("a:b:$v")
        testRuntimeOnly("org.junit.platform:junit-platform-launcher") }"""
    write(tmp_path, {"settings.gradle": "", "gradle.properties": "v = 2\r\n"})
    write(tmp_path, {"gradle/libs.versions.toml": catalog, "app/build.gradle.kts": script})
    read = read_build_file(tmp_path / "app/build.gradle.kts")
    assert coordinates(read)[:2] == ["org.junit.jupiter:junit-jupiter:5.1", "a:b:2"]
    assert list(map(str, read.managed)) == ["org.junit:junit-bom:5.1"]


def test_a_projects_own_jars_need_no_maven_and_stay_inside_it(tmp_path):
    script = "dependencies { api fileTree(dir: 'lib', include: ['*.jar']); api fileTree('none') }"
    write(tmp_path, {"p/build.gradle": script, "p/lib/a.jar": "", "outside.jar": ""})
    assert resolve(read_build_file(tmp_path / "p/build.gradle")) == (tmp_path / "p/lib/a.jar",)
    with pytest.raises(DependencyError, match="not a jar inside"):
        resolve(Declarations(files=("../outside.jar",), folder=tmp_path / "p"))


@pytest.mark.parametrize(
    ("output", "message"),
    [
        (
            "[ERROR] Failed to execute goal on project dependencies: Could not resolve dependencies for "
            "project javacluster:dependencies:pom:0\n[ERROR] dependency: a:b:jar:1 (compile)\n"
            "[ERROR] \tCould not find artifact a:b:jar:1 in central",
            "cannot get a:b:1: check the coordinate, or replace the dependency with its jar",
        ),
        (
            "[ERROR] Could not transfer artifact a:b:pom:1 from/to central: Unknown host",
            "cannot get a:b:1: check the network",
        ),
        (
            "[ERROR] Plugin org.apache.maven.plugins:maven-dependency-plugin:2.8 or one of its dependencies "
            "could not be resolved: Cannot access central in offline mode",
            "its own maven-dependency-plugin.*offline mode",
        ),
        ("The JAVA_HOME environment variable is not defined correctly", "Maven failed: The JAVA_HOME"),
    ],
)
def test_mavens_errors_are_explained(output, message):
    assert re.search(message, explain_failure(output))
