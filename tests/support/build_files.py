"""Build files with dependencies."""

AB = "<groupId>a</groupId><artifactId>b</artifactId>"


def pom(version="1", more="", inside=""):
    return (
        f'<project xmlns="http://maven.apache.org/POM/4.0.0">{more}<dependencies><dependency>{AB}'
        f"<version>{version}</version>{inside}</dependency></dependencies></project>"
    )


def coordinates(declarations):
    return [str(entry) for entry in declarations.expand().dependencies]
