"""Debian's Checkstyle on a real cluster, in `grade` and in an exercise."""

import re
import subprocess

import pytest
from click.testing import CliRunner

from cluster.cli import main
from cluster.client import Client
from cluster.errors import ConfigError
from cluster.teaching.assignments.steps.checkstyle_jars import find_installed
from cluster.teaching.scoring.model.part import FINDINGS_MAX
from tests.support.folders import made
from tests.support.names import make_unique_name
from tests.support.projects.checkstyle import configuration, module, needs_checkstyle, plugin, pom
from tests.support.projects.maven import offline_maven

pytestmark = needs_checkstyle

MAIN = "src/main/java/shop"
CLEAN = """// Shop
package shop;
public class Cart {
    public static void main(String[] args) { System.out.println(1); }
}
"""
MESSY = CLEAN.replace("    ", "\t").replace("\n", "\r\n").replace("args) {", "args){ int Big=7;").rstrip()
SUPPRESSIONS = (
    '<!DOCTYPE suppressions PUBLIC "-//Checkstyle//DTD SuppressionFilter Configuration 1.2//EN" '
    '"https://checkstyle.org/dtds/suppressions_1_2.dtd"><suppressions><suppress %s/></suppressions>'
)
RULES = (
    module("FileTabCharacter"),
    module("NewlineAtEndOfFile"),
    module("RegexpMultiline", format=r"\A[^\n]*\r"),
    module("Header", headerFile="${checkstyle.header.file}"),
    module("LineLength", max="${width}", severity="warning"),
    module("TreeWalker", *map(module, ("WhitespaceAround", "LocalVariableName", "MagicNumber", "UpperEll"))),
)
TASK = {
    "assignment.yml": "tests: [{expected: 1}]\nlimits: {wall_s: 60, compile_s: 60}\n",
    f"{MAIN}/Cart.java": "package shop; public class Cart { }",
    "solution/Cart.java": CLEAN,
}


@pytest.fixture
def url(shared, tmp_path, monkeypatch):
    monkeypatch.setenv("JAVACLUSTER_MAVEN", str(tmp_path / "no-maven"))
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return f"http://127.0.0.1:{shared.http_port}"


@pytest.fixture
def grade(url, tmp_path):
    def run(files, setting, submissions):
        made(tmp_path / "task", **{**TASK, **files, "assignment.yml": TASK["assignment.yml"] + setting})
        made(tmp_path / "class", **{name: text.encode() for name, text in submissions.items()})
        return {each.name: each for each in Client(url).grade(tmp_path / "task", tmp_path / "class")}

    return run


def test_inline_rules_of_a_pom_give_checkstyles_own_violations_and_cost_points(grade, tmp_path):
    parameters = (
        f"<checkstyleRules>{module('Checker', *RULES, basedir='${basedir}')}</checkstyleRules>"
        "<propertyExpansion>width=70</propertyExpansion><headerLocation>header.txt</headerLocation>"
        "<suppressionsLocation>s.xml</suppressionsLocation><violationIgnore>UpperEll</violationIgnore>"
    )
    files = {
        "pom.xml": pom(plugin(parameters)),
        "header.txt": "// Shop\n",
        "s.xml": SUPPRESSIONS % 'files="src.main.java.shop.Old" checks="."',
    }
    submissions = {
        f"messy/{MAIN}/Cart.java": MESSY,
        f"messy/{MAIN}/Old.java": "package shop; class Old{}",
        "messy/s.xml": SUPPRESSIONS % 'checks="."',
        "many/Cart.java": CLEAN + "class Many {\n" + "int a=1l;\n" * 1500 + "}\n",
        "modern/Cart.java": CLEAN,
        "modern/Shape.java": "// Shop\nsealed interface Shape { record Dot() implements Shape { } }\n",
        "broken/Cart.java": CLEAN + "class {",
    }
    setting = f"style: {{points: 5, penalty: 0.5, version: {find_installed().version}}}"
    grades = grade(files, setting, submissions)
    messy, many = (grades[name].parts[-1] for name in ("messy", "many"))

    made(
        tmp_path, **{"c.xml": configuration(*RULES), "p": "width=70\ncheckstyle.header.file=task/header.txt"}
    )
    command = ["checkstyle", "-c", "c.xml", "-p", "p", f"class/messy/{MAIN}/Cart.java"]
    plain = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False).stdout
    assert sorted(
        (str(each.line), *re.fullmatch(r"(?:column (\d+): )?(.*\]).*", each.message).groups(""))
        for each in messy.findings
    ) == sorted(re.findall(r"Cart\.java:(\d+)(?::(\d+))?: (.*)", plain))
    assert (messy.summary, grades["messy"].points) == ("8 violations, and 1 notice", 2)
    assert (many.summary, many.points, len(many.findings)) == ("3000 violations", 0, FINDINGS_MAX)
    assert grades["modern"].points is None
    assert "cannot process Shape.java, although javac accepts" in grades["modern"].trouble
    assert grades["broken"].parts[-1].details == (
        "Not checked, because of a syntax error: shop/Cart.java:6.",
    )


def test_an_unknown_check_stops_only_style_unless_it_has_points(grade):
    files = {
        "build.gradle": "plugins { id 'checkstyle' }",
        "config/checkstyle/checkstyle.xml": configuration(module("Novel")),
    }
    result = grade(files, "", {"ann/Cart.java": MESSY})["ann"]
    assert (result.points, result.points_max, result.parts) == (1, 1, ())
    with pytest.raises(ConfigError, match="cannot initialize module Novel"):
        grade(files, "style: {points: 1}", {})


@pytest.mark.lengthy
def test_jars_from_maven_run_a_built_in_configuration_without_changing_the_grade(
    grade, tmp_path, monkeypatch
):
    for name, value in offline_maven(tmp_path / "maven").items():
        monkeypatch.setenv(name, value)
    result = grade({}, "style: {config: google_checks.xml, version: debian}", {"ann/Cart.java": MESSY})["ann"]
    assert "checkstyle-debian.jar" in result.rubric.assignment.style.jars
    assert (result.points, result.points_max) == (1, 1)
    assert any("[FileTabCharacter]" in each.message for each in result.parts[-1].findings)


@pytest.mark.lengthy
def test_an_exercise_larger_than_a_request_grades_style(url, tmp_path):
    settings = TASK["assignment.yml"] + "style: {config: c.xml, points: 2}"
    files = {"assignment.yml": settings, "c.xml": configuration(*RULES[:2]), "large.dat": bytes(7 << 20)}
    made(tmp_path / "styled", **{**TASK, **files})
    made(tmp_path / "ann", **{"Cart.java": (MESSY + "\r\n").encode()})
    published = CliRunner().invoke(
        main,
        ["publish", "--gateway", url, "--practice", "--name", make_unique_name(), str(tmp_path / "styled")],
    )
    assert published.exit_code == 0, published.output
    feedback = (
        CliRunner().invoke(main, ["submit", published.stdout.split()[-1], str(tmp_path / "ann")]).stdout
    )
    assert "shop/Cart.java:4: column 1: File contains tab characters" in feedback
    assert feedback.splitlines()[-1] == "2 of 3 points"
