"""The roles of files in each project layout."""

from __future__ import annotations

import pytest

from cluster.errors import ConfigError
from cluster.teaching.assignments.folder import read_assignment
from tests.support.folders import made
from tests.support.teaching.grading_files import TEST

BANK = "public class Bank { }"


UTILITY = "class Fixtures { }"


CLASSPATH = """<classpath><classpathentry kind="src" path="code"/>
<classpathentry kind="src" path="checks"><attributes><attribute name="test" value="true"/></attributes>
</classpathentry><classpathentry kind="con" path="x/JavaSE-21"/><classpathentry kind="lib" path="ext/a.jar"/>
</classpath>"""


IML = """<module><component LANGUAGE_LEVEL="JDK_21"><content><sourceFolder url="file://$MODULE_DIR$/code"/>
<sourceFolder url="file://$MODULE_DIR$/checks" isTestSource="true"/></content></component></module>"""


POM = """\ufeff<project xmlns="http://maven.apache.org/POM/4.0.0"><properties><jdk>21</jdk></properties><build>
<sourceDirectory>${project.basedir}/code</sourceDirectory><testSourceDirectory>checks</testSourceDirectory>
<plugins><plugin><configuration><source>${jdk}</source></configuration></plugin></plugins></build></project>"""


GRADLE = "java { toolchain { languageVersion = JavaLanguageVersion.of(21) } }"


@pytest.mark.parametrize(
    ("layout", "project", "main", "tests"),
    [
        ("Maven", {"pom.xml": POM}, "code", "checks"),
        ("Gradle", {"app/build.gradle.kts": GRADLE}, "app/src/main/java", "app/src/test/java"),
        ("Eclipse", {".classpath": CLASSPATH}, "code", "checks"),
        ("IntelliJ", {"bank.iml": IML}, "code", "checks"),
    ],
)
def test_each_layout_gives_the_same_model(tmp_path, layout, project, main, tests):
    files = {f"{main}/Bank.java": BANK, f"{tests}/BankTest.java": TEST, f"{tests}/Fixtures.java": UTILITY}
    fixtures = {f"{tests}/input.txt": "1", f"{tests}/expected.txt": "2"}
    found = read_assignment(made(tmp_path, **project, **files, **fixtures))
    assert (found.layout, found.java_release, found.cases) == (layout, 21, ())
    roles = {source.name: source.role for source in found.sources}
    assert roles == {"Bank.java": "student", "BankTest.java": "test", "Fixtures.java": "provided"}
    assert [file.paths[0] for file in found.data] == ["expected.txt", "input.txt"]


def test_only_library_jars_are_sent(tmp_path):
    jars = dict.fromkeys(["lib/algs4.jar", "lib/junit-4.12.jar", "target/bank.jar", "ext/a.jar"], "PK")
    found = read_assignment(made(tmp_path, **jars, **{".classpath": CLASSPATH, "checks/BankTest.java": TEST}))
    assert sorted(found.jars) == ["a.jar", "algs4.jar"]


def test_add_ons_of_junit_are_libraries(tmp_path):
    add_ons = ["JUnitParams-1.1.1.jar", "hamcrest-date-2.0.8.jar", "junit-dataprovider-1.13.1.jar"]
    own = ["hamcrest-core-1.3.jar", "junit-platform-console-standalone-1.9.3.jar", "junit.jar"]
    jars = {f"lib/{name}": "PK" for name in add_ons + own}
    assert sorted(read_assignment(made(tmp_path, **jars, **{"BankTest.java": TEST})).jars) == add_ons


def test_a_package_may_have_a_reserved_name(tmp_path):
    files = {"students/BankTest.java": f"package students; {TEST}", "submissions/ann/BankTest.java": TEST}
    assert list(read_assignment(made(tmp_path, **files)).tests) == ["students/BankTest.java"]


def test_a_test_class_that_students_are_to_fill_is_named(tmp_path):
    files = {
        "src/test/java/StackTest.java": "class StackTest { }",
        "src/main/java/Stack.java": "class Stack { }",
    }
    with pytest.raises(ConfigError, match=r"no test method in src/test/java/StackTest.java: add your own"):
        read_assignment(made(tmp_path, **files))


@pytest.mark.parametrize(
    ("code", "kept"),
    [
        ('"menus/" + day + ".html"', ["menus/list.txt", "menus/monday.html", "top.html"]),
        ('new File("menus").list()', ["menus/list.txt", "menus/monday.html"]),
        ('"menus/list.txt"', ["menus/list.txt"]),
        ('Path.of("templates", name)', ["templates/cake.txt"]),
        ('"data/students/" + name', ["data/students/ann.yaml"]),
        ('"data"', []),
        ('"submissions"', []),
        ('"target/" + name', []),
    ],
)
def test_a_folder_that_a_test_names_keeps_its_files_unless_it_has_programs(tmp_path, code, kept):
    files = [
        "menus/monday.html",
        "menus/list.txt",
        "top.html",
        "templates/cake.txt",
        "data/students/ann.yaml",
    ]
    files += ["submissions/ann/Bank.java", "submissions/ann/answers.txt", "target/report.txt", "pom.xml"]
    test = {"src/test/java/BankTest.java": f"{TEST} class Reader {{ Object path = {code}; }}"}
    found = read_assignment(made(tmp_path, **dict.fromkeys(files, ""), **test))
    assert sorted(file.paths[0] for file in found.data) == kept


@pytest.mark.parametrize(
    ("code", "root"),
    [
        ('"code/shop/Bank.java"', "code/"),
        ('folder + "/code/shop/Bank.java"', "code/"),
        ('Files.walk(Path.of("code"))', "code/"),
        ('"code/rates.txt"', ""),
        ('"other"', ""),
    ],
)
def test_sources_are_at_their_project_paths_if_a_test_names_their_folder(tmp_path, code, root):
    files = {".classpath": CLASSPATH, "code/shop/Bank.java": f"package shop; {BANK}", "code/rates.txt": ""}
    test = {"checks/BankTest.java": f"{TEST} class Reader {{ Object path = {code}; }}"}
    assert read_assignment(made(tmp_path, **files, **test)).source_root == root
