"""The test settings of POMs, Gradle scripts and `junit-platform.properties`."""

from __future__ import annotations

import pytest

from cluster.projects.build import read_build_settings
from tests.support.folders import made


def plugin(name, configuration="", rest=""):
    inside = f"<artifactId>{name}</artifactId><configuration>{configuration}</configuration>{rest}"
    return f"<build><plugins><plugin>{inside}</plugin></plugins></build>"


def surefire(configuration):
    return plugin("maven-surefire-plugin", configuration)


@pytest.fixture
def read(tmp_path):
    def read_first(files):
        texts = {
            name: f"<project>{text}</project>" if name.endswith(".xml") else text
            for name, text in files.items()
        }
        made(tmp_path, **texts)
        return read_build_settings(tmp_path / next(iter(files)), tmp_path)

    return read_first


def skipped(settings):
    return [element for _file, element in dict.fromkeys(settings.not_applied)]


def test_surefires_options_are_applied_with_their_properties(read):
    options = "<argLine>@{argLine} -Db=old -Da='x y' ${more} -Dfile.encoding=UTF-8 -Xms1m</argLine>"
    variables = "<systemPropertyVariables><b>${pom.basedir}/data</b></systemPropertyVariables>"
    more = "<properties><more>-Xmx64m --enable-preview</more></properties>"
    settings = read({"pom.xml": more + surefire(variables + options)})
    assert settings.properties == {"a": "x y", "b": "./data"}
    assert (settings.memory_bytes, settings.preview, settings.warnings) == (64 * 2**20, True, ())


@pytest.mark.parametrize(
    "pom",
    [
        "<properties><maven.compiler.parameters>true</maven.compiler.parameters></properties>",
        plugin("maven-compiler-plugin", "<compilerArgs><arg>-parameters</arg><arg>-g</arg></compilerArgs>"),
        "<parent><artifactId>spring-boot-starter-parent</artifactId></parent>",
    ],
)
def test_each_way_to_keep_parameter_names_is_read(read, pom):
    settings = read({"pom.xml": pom})
    assert (settings.parameters, settings.warnings) == (True, ())


def test_a_module_inherits_and_overrides_its_parents_configuration(read):
    def configure(tag, variables):
        variables = f"<systemPropertyVariables>{variables}</systemPropertyVariables>"
        return f"<excludedGroups>{tag}</excludedGroups>{variables}"

    parent = "<artifactId>p</artifactId>" + surefire(configure("x", "<a>1</a><b>1</b>") + "<new>1</new>")
    child = "<parent><artifactId>p</artifactId></parent>" + surefire(configure("y, z", "<b>2</b>"))
    settings = read({"one/pom.xml": child, "pom.xml": parent})
    assert settings.properties == {"a": "1", "b": "2"}
    assert [settings.selects("ATest", "a", [tag]) for tag in "xyz"] == [True, False, False]
    assert settings.not_applied == (("pom.xml", "<new>"),)


def test_default_profiles_are_applied_and_others_are_named_if_they_affect_tests(read):
    def profile(name, inside):
        return f"<profile><id>{name}</id>{inside}</profile>"

    default = "<activation><activeByDefault>true</activeByDefault></activation>"
    settings = read(
        {"pom.xml": f"<profiles>{profile('a', default + surefire('<groups>a</groups>'))}</profiles>"}
    )
    assert (settings.selects("ATest", "a", []), settings.warnings) == (False, ())
    others = profile("b", surefire("<groups>b</groups>")) + profile("c", plugin("maven-gpg-plugin"))
    assert skipped(read({"pom.xml": f"<profiles>{others}</profiles>"})) == ["inactive profile b"]


@pytest.mark.parametrize(
    ("pom", "name"),
    [
        (plugin("maven-checkstyle-plugin"), "maven-checkstyle-plugin"),
        (plugin("unheard-of"), "unheard-of"),
        (plugin("exec-maven-plugin", rest="<executions><execution/></executions>"), "exec-maven-plugin"),
        (plugin("maven-compiler-plugin", "<compilerArgument>-Werror</compilerArgument>"), "-Werror"),
        (surefire("<environmentVariables><A>1</A></environmentVariables>"), "<environmentVariables>"),
        (surefire("<argLine>--add-opens a/b=c</argLine>"), "--add-opens"),
        (surefire("<argLine>-Dkey=${env.KEY}</argLine>"), "-Dkey in <argLine>"),
        (surefire("<argLine>-Djava.library.path=lib</argLine>"), "system property java.library.path"),
        (surefire("<includes><include>%regex[.*]</include></includes>"), "<includes>"),
        (
            "<build><sourceDirectory>${a}</sourceDirectory></build>",
            "<sourceDirectory> with an undefined property",
        ),
        (surefire("<groups>a b</groups>"), "<groups>"),
        ("<properties><skipTests>true</skipTests></properties>", "<skipTests>"),
        ("<parent><artifactId>course</artifactId></parent>", "the plugins of the parent course"),
    ],
)
def test_elements_of_a_pom_that_are_not_applied_are_named(read, pom, name):
    assert skipped(read({"pom.xml": pom})) == [name]


GROOVY = """
plugins { id 'java'; id "application" }
def start = '5'
[compileJava, compileTestJava]*.options*.encoding = 'UTF-8'
tasks.withType(JavaCompile).configureEach { options.compilerArgs += ['-parameters', '--enable-preview'] }
task hello { doLast { println 'hello' } }
test {
    useJUnitPlatform { excludeTags 'bonus' }
    systemProperty 'a', "$start"
    jvmArgs '-Db=2'
    exclude '**/Slow*'
    testLogging { events "passed" }
    compileTestJava.options.encoding = "UTF-8"
}
"""
KOTLIN = """
plugins { `java-library` }
tasks.withType<JavaCompile> { options.compilerArgs.addAll(listOf("-parameters", "--enable-preview")) }
tasks.named<Test>("test") {
    useJUnitPlatform { excludeTags("bonus") }
    systemProperties(mapOf("a" to "5", "b" to 2))
    filter { excludeTestsMatching("Slow*") }
}
"""


@pytest.mark.parametrize("files", [{"build.gradle": GROOVY}, {"build.gradle.kts": KOTLIN}])
def test_gradle_settings_are_applied_in_both_languages(read, files):
    settings = read(files)
    assert (settings.parameters, settings.preview, settings.warnings) == (True, True, ())
    assert settings.properties == {"a": "5", "b": "2"}
    tests = [("ATest", []), ("ATest", ["bonus"]), ("a.SlowTest", [])]
    assert [settings.selects(name, "a", tags) for name, tags in tests] == [True, False, False]


@pytest.mark.parametrize(
    ("script", "name"),
    [
        ("plugins { id 'jacoco' }", "jacoco"),
        ("apply plugin: 'pmd'", "pmd"),
        ("apply from: 'more.gradle'", "apply from"),
        ("test { systemProperty 'a', System.getenv('A') }", "test.systemProperty"),
        ("test { systemProperty 'a', 1 + 2 }", "test.systemProperty"),
        ("test { if (ci) { exclude 'A' } }", "test.if"),
        ("sourceSets.test.java.srcDirs = ['a', find()]", "the computed folders of test.java"),
        ("sourceCompatibility = JavaVersion.current()", "the computed sourceCompatibility"),
        ("test.dependsOn generate", "test.dependsOn"),
        ("if (ci) { test { exclude 'A' } }", "if (ci)"),
        ("tasks.register('slow', Test) { include 'A' }", "task slow"),
    ],
)
def test_statements_of_a_script_that_are_not_applied_are_named(read, script, name):
    settings = read({"build.gradle": script})
    assert (skipped(settings), settings.properties, settings.filters) == ([name], {}, ())


def test_a_subproject_gets_only_the_shared_blocks_of_the_root(read):
    root = "subprojects { test { systemProperty 'a', '1' } }\ntest { systemProperty 'b', '1' }"
    assert read({"app/build.gradle": "", "build.gradle": root, "settings.gradle": ""}).properties == {
        "a": "1"
    }


def test_junits_parameters_give_the_default_timeout_and_unknown_ones_are_named(read):
    name = "src/test/resources/junit-platform.properties"
    settings = read({"pom.xml": "", name: "junit.jupiter.execution.timeout.default = 2 m\njqwik.tries=5"})
    assert (settings.timeout_s, settings.not_applied) == (120, ((name, "jqwik.tries"),))


def test_a_malformed_file_is_named(read):
    (warning,) = read({"build.gradle": "test {"}).warnings
    assert warning.startswith("build.gradle: not applied")
