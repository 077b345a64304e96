"""The settings of Checkstyle's plugins in POMs and Gradle scripts."""

import pytest

from cluster.errors import ConfigError
from cluster.projects.build import read_checkstyle_settings
from cluster.projects.checkstyle import MAIN, TEST
from cluster.projects.dependencies import Dependency, DependencyError
from cluster.teaching.assignments.steps.checkstyle_files import ConfigurationReader, normalize_location
from tests.support.folders import made
from tests.support.projects.checkstyle import plugin, pom

pytestmark = pytest.mark.teaching

GROOVY = "plugins { id 'checkstyle' }\n"


@pytest.fixture
def read(tmp_path):
    def run(files):
        made(tmp_path, **files)
        return read_checkstyle_settings(tmp_path / next(iter(files)), tmp_path)[1]

    return run


@pytest.mark.parametrize("files", [{"pom.xml": "<project/>"}, {"build.gradle": "// id 'checkstyle'"}])
def test_a_build_without_the_plugin_has_no_settings(read, files):
    assert read(files) is None


@pytest.mark.parametrize(
    ("release", "version"), [("", "9.3"), ("3.6.0", "9.3"), ("3.1.2", "8.29"), ("2.17", "6.11.2")]
)
def test_mavens_plugin_has_default_rules_and_the_version_of_its_release(read, release, version):
    settings = read({"pom.xml": pom(plugin(rest=f"<version>{release}</version>"))})
    (run,) = settings.runs
    assert (settings.version, run.config, run.folders) == (version, "sun_checks.xml", (MAIN,))


def test_an_execution_overrides_the_plugin_its_parent_and_properties(read):
    dependencies = "".join(
        f"<dependency><groupId>{group}</groupId><artifactId>{name}</artifactId><version>${{v}}</version>"
        "</dependency>"
        for group, name in (("com.puppycrawl.tools", "checkstyle"), ("course", "checks"))
    )
    parent = plugin(
        "<includes>a/**</includes><excludes>x</excludes>", f"<dependencies>{dependencies}</dependencies>"
    )
    properties = "<v>10.1</v><checkstyle.config.location>${basedir}/c.xml</checkstyle.config.location>"
    execution = (
        "<executions><execution><goals><goal>check</goal></goals><configuration><excludes>y, z</excludes>"
        "<includeTestSourceDirectory>true</includeTestSourceDirectory></configuration></execution></executions>"
    )
    settings = read(
        {
            "one/pom.xml": pom(plugin(rest=execution), "<parent><artifactId>p</artifactId></parent>"),
            "pom.xml": pom(parent, f"<artifactId>p</artifactId><properties>{properties}</properties>"),
        }
    )
    (run,) = settings.runs
    assert (settings.version, settings.extensions) == ("10.1", (Dependency("course", "checks", "10.1"),))
    assert (run.includes, run.excludes, run.folders) == (("a/**",), ("y", "z"), (MAIN, TEST))
    assert normalize_location(run.config) == "one/c.xml"
    assert [*map(normalize_location, settings.search_path)] == ["one", "."]


def test_unknown_parameters_are_named_and_those_of_reports_are_not(read):
    parameters = (
        "<consoleOutput>true</consoleOutput><maxAllowedViolations>3</maxAllowedViolations><new>1</new>"
    )
    assert read({"pom.xml": pom(plugin(parameters))}).not_applied == ("<maxAllowedViolations>", "<new>")


@pytest.mark.parametrize(
    "files",
    [
        {"pom.xml": pom(plugin("<skip>true</skip>"))},
        {"build.gradle": GROOVY + "tasks.withType(Checkstyle) { enabled = false }"},
    ],
)
def test_a_build_can_turn_its_plugin_off(read, files):
    assert read(files).is_skipped


def test_circular_properties_are_refused(read):
    with pytest.raises(DependencyError, match="circular"):
        read(
            {"pom.xml": pom(plugin("<excludes>${a}</excludes>"), "<properties><a>${a}${a}</a></properties>")}
        )


@pytest.mark.parametrize(("release", "version"), [("7.4.2", "8.37"), ("8.10", "9.3"), ("9.1.0", "10.24.0")])
def test_gradles_plugin_has_a_default_file_and_the_version_of_the_wrapper(read, release, version):
    wrapper = {"gradle/wrapper/gradle-wrapper.properties": f"distributionUrl=x/gradle-{release}-bin.zip"}
    settings = read({"app/build.gradle.kts": "plugins { checkstyle }", "settings.gradle.kts": "", **wrapper})
    assert (settings.version, [run.folders for run in settings.runs]) == (version, [(MAIN,), (TEST,)])
    assert normalize_location(settings.runs[0].config) == "config/checkstyle/checkstyle.xml"
    assert normalize_location(settings.runs[0].properties["config_loc"]) == "config/checkstyle"


@pytest.mark.parametrize(
    "script",
    [
        "checkstyle { configFile file('a/checkstyle.xml') }",
        'checkstyle.configFile = rootProject.file("a/checkstyle.xml")',
        'checkstyle { configFile = "${project.rootDir}/a/checkstyle.xml" as File }',
        "checkstyle { configFile = new File(rootDir, 'a/checkstyle.xml') }",
        'checkstyle { configDirectory.set(layout.projectDirectory.dir("a")) }',
        'def d = "$projectDir/a"\ncheckstyle { config = resources.text.fromFile(d + "/checkstyle.xml") }',
        'tasks.withType<Checkstyle>().configureEach { configFile = file("a/checkstyle.xml") }',
        "afterEvaluate { checkstyle { configDir = file('a') } }",
    ],
)
def test_gradles_ways_to_name_a_file_give_its_path(read, script):
    settings = read({"build.gradle": GROOVY + script})
    assert {normalize_location(run.config) for run in settings.runs} == {"a/checkstyle.xml"}
    assert (settings.not_applied, settings.error) == ((), "")


def test_gradles_settings_apply_to_their_tasks(read):
    script = """checkstyle { toolVersion = libs.versions.style.get(); maxWarnings = 0; ignoreFailures = true
        configProperties = ['a': '1', b: "2"]; configProperties["c"] = "3"; configProperties.put("d", "4")
        maxErrors = 7 }
    checkstyleMain { exclude '**/gen/**', 'B.java'; reports { xml.required = false } }
    checkstyleTest.enabled = false"""
    settings = read(
        {"build.gradle": GROOVY + script, "gradle/libs.versions.toml": '[versions]\nstyle = "10.3"'}
    )
    (run,) = settings.runs
    assert (settings.version, settings.not_applied) == ("10.3", ("maxErrors",))
    assert (run.severity, run.excludes) == ("warning", ("**/gen/**", "B.java"))
    assert [run.properties[name] for name in "abcd"] == [*"1234"]


@pytest.mark.parametrize(
    "script", ["checkstyle { configFile = find() }", "if (ci) { checkstyle { configFile = file('a') } }"]
)
def test_a_computed_configuration_is_not_replaced_by_the_default(read, script):
    assert "computes `configFile`" in read({"build.gradle": GROOVY + script}).error


def read_run(folder, settings):
    return ConfigurationReader(folder, lambda _name: None).read(settings.runs[0], settings.search_path, ())


def configure(value, encoding="UTF-8"):
    module = f'<module name="SuppressionFilter"><property name="file" value="{value}"/></module>'
    return f'<?xml version="1.0" encoding="{encoding}"?><module name="Checker">{module}</module>'


@pytest.mark.parametrize(("value", "is_defined"), [("${basedir}/skip.xml", True), ("skip.xml", False)])
def test_gradle_defines_basedir_for_a_configuration_that_uses_it(read, tmp_path, value, is_defined):
    files = {"build.gradle": GROOVY, "config/checkstyle/checkstyle.xml": configure(value), "skip.xml": ""}
    run = read_run(tmp_path, read(files))
    assert ("skip.xml" in run.files, "basedir" in run.properties) == (True, is_defined)


@pytest.mark.parametrize("encoding", ["UTF-8", "UTF-16", "Shift_JIS", "GBK", "EUC-JP"])
def test_a_configuration_is_read_in_its_declared_encoding(read, tmp_path, encoding):
    settings = read({"build.gradle": GROOVY, "規約.xml": "", "config/checkstyle/checkstyle.xml": ""})
    (tmp_path / "config/checkstyle/checkstyle.xml").write_bytes(
        configure("規約.xml", encoding).encode(encoding)
    )
    assert "規約.xml" in read_run(tmp_path, settings).files


def test_an_unknown_encoding_is_named_with_the_remedy(read, tmp_path):
    settings = read({"build.gradle": GROOVY, "config/checkstyle/checkstyle.xml": configure("a", "x-none")})
    with pytest.raises(ConfigError, match="unknown encoding x-none: save it as UTF-8"):
        read_run(tmp_path, settings)
