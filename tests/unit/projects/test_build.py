"""Build files with the files that they refer to: parents, catalogs and jars."""

import pytest

from cluster.projects.build import lists_module, read_build_file, read_build_files
from cluster.projects.dependencies import Declarations, DependencyError
from cluster.projects.resolver import resolve
from tests.support.projects.build_files import coordinates, pom


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def test_a_parent_on_disk_is_inherited(tmp_path):
    identity = "<groupId>g</groupId><artifactId>p</artifactId><version>1</version>"
    child = f"<project><parent>{identity}</parent><properties><v>2</v></properties></project>"
    write(
        tmp_path, {"pom.xml": pom("${v}", f"{identity}<properties><v>1</v></properties>"), "m/pom.xml": child}
    )
    declarations = read_build_file(tmp_path / "m/pom.xml")
    assert (coordinates(declarations), declarations.parent) == (["a:b:2"], None)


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


def test_dependencies_between_the_modules_of_a_project_are_left_out(tmp_path):
    needs = "".join(
        f"<dependency><groupId>{group}</groupId><artifactId>core</artifactId><version>1</version></dependency>"
        for group in ("school", "${project.groupId}", "other")
    )
    files = {
        "one/pom.xml": "<project><groupId>school</groupId><artifactId>core</artifactId></project>",
        "two/pom.xml": f"<project><groupId>school</groupId><dependencies>{needs}</dependencies></project>",
        "three/build.gradle": "dependencies {\n api project(':one')\napi(project(\":two\"))\napi 'a:b:1'\n}",
    }
    write(tmp_path, files)
    found = read_build_files([tmp_path / name for name in files])
    assert [[each.group for each in build.dependencies] for build in found.values()] == [[], ["other"], ["a"]]


MAVEN_4 = "<project><modelVersion>4.1.0</modelVersion>%s</project>"
TOP = "<groupId>g</groupId><artifactId>top</artifactId><version>7</version><packaging>pom</packaging>"
SAME_VERSION = """<dependencies><dependency><groupId>${project.groupId}</groupId><artifactId>b</artifactId>
    <version>${project.version}</version></dependency></dependencies>"""


@pytest.mark.parametrize(
    ("path", "parent"),
    [
        ("m", "<parent/>"),
        ("m", "<parent><relativePath>..</relativePath></parent>"),
        ("m", "<parent><artifactId>top</artifactId></parent>"),
        ("m", "<parent><groupId>g</groupId><artifactId>top</artifactId></parent>"),
        ("deep/m", "<parent><relativePath>../../pom.xml</relativePath></parent>"),
        ("middle/m", "<parent/>"),
        ("middle/m", "<parent><groupId>g</groupId><artifactId>middle</artifactId></parent>"),
    ],
)
def test_omitted_coordinates_of_a_parent_are_inferred_from_its_path(tmp_path, path, parent):
    files = {
        "pom.xml": MAVEN_4 % (TOP + SAME_VERSION),
        "middle/pom.xml": MAVEN_4 % "<parent/><artifactId>middle</artifactId>",
        f"{path}/pom.xml": MAVEN_4 % f"{parent}<artifactId>m</artifactId>",
    }
    write(tmp_path, files)
    declarations = read_build_file(tmp_path / path / "pom.xml")
    assert coordinates(declarations) == ["g:b:7"]
    assert declarations.parent is None


@pytest.mark.parametrize(
    "parent", ["<parent><relativePath/></parent>", "<parent><artifactId>other</artifactId></parent>"]
)
def test_a_parent_that_cannot_be_inferred_is_refused_with_a_remedy(tmp_path, parent):
    write(tmp_path, {"pom.xml": MAVEN_4 % TOP, "m/pom.xml": MAVEN_4 % parent})
    with pytest.raises(DependencyError, match=r"<parent> omits coordinates.*correct <relativePath>"):
        read_build_file(tmp_path / "m/pom.xml")


@pytest.mark.parametrize("group", ["", "<groupId>g</groupId>"])
def test_a_module_with_inferred_coordinates_is_no_external_dependency(tmp_path, group):
    uses = f"<dependencies><dependency>{group}<artifactId>core</artifactId></dependency></dependencies>"
    files = {
        "pom.xml": MAVEN_4 % TOP,
        "core/pom.xml": MAVEN_4 % "<parent/><artifactId>core</artifactId>",
        "app/pom.xml": MAVEN_4 % f"<parent/><artifactId>app</artifactId>{uses}",
    }
    write(tmp_path, files)
    found = read_build_files([tmp_path / name for name in files])
    assert found[tmp_path / "app/pom.xml"].dependencies == ()


@pytest.mark.parametrize(
    ("text", "is_listed"),
    [
        (MAVEN_4 % f"{TOP}<subprojects><subproject>app</subproject></subprojects>", True),
        (MAVEN_4 % TOP, True),
        (MAVEN_4 % f"{TOP}<subprojects/>", False),
        (MAVEN_4.replace("4.1.0", "4.0.0") % TOP, False),
    ],
)
def test_maven_4_lists_or_discovers_its_subprojects(tmp_path, text, is_listed):
    write(tmp_path, {"pom.xml": text, "app/pom.xml": MAVEN_4 % "<parent/>"})
    assert lists_module(tmp_path, "app") is is_listed
