"""Reading and writing the dependencies of a POM."""

import re

import pytest

from cluster.projects.dependencies import Dependency, DependencyError
from cluster.projects.maven.dependencies import write_pom
from cluster.projects.resolver import resolve
from tests.support.projects.build_files import coordinates, pom, read_pom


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


@pytest.mark.parametrize(
    ("name", "value"),
    [("pom.basedir", "."), ("project.build.directory", "./target"), ("project.build.finalName", "task-1")],
)
def test_properties_that_maven_derives_from_the_model_are_defined(name, value):
    declared = read_pom("<project><artifactId>task</artifactId><version>1</version></project>")
    assert declared.expand_text(f"${{{name}}}", "test") == value
