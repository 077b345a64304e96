"""Build files with dependencies."""

from cluster.projects.gradle import dependencies as gradle
from cluster.projects.gradle.script import Script, ScriptFile
from cluster.projects.maven import dependencies as maven
from cluster.projects.maven.pom import parse_pom

AB = "<groupId>a</groupId><artifactId>b</artifactId>"


def pom(version="1", more="", inside=""):
    return (
        f'<project xmlns="http://maven.apache.org/POM/4.0.0">{more}<dependencies><dependency>{AB}'
        f"<version>{version}</version>{inside}</dependency></dependencies></project>"
    )


def coordinates(declarations):
    return [str(entry) for entry in declarations.expand().dependencies]


def read_pom(text):
    return maven.read_dependencies(parse_pom(text))


def read_gradle(text):
    return gradle.read_dependencies(Script([ScriptFile("build.gradle", text)]))
