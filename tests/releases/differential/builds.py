"""Projects in the layouts of build tools and IDEs."""

import attrs

from tests.support.projects.jars import make_jar

JUNIT5 = "import org.junit.jupiter.api.*;\nimport static org.junit.jupiter.api.Assertions.*;\n"
JAR = {"lib/tables.jar": make_jar({"tables/primes.txt": "2 3 5"})}
JAR_TEST = '@Test void hasJar() { assertNotNull(CalcTest.class.getResource("/tables/primes.txt")); }'


@attrs.frozen
class Layout:
    """The folders of a project, each with a final slash, and its build file."""

    main: str
    resources: str
    tests: str
    test_resources: str
    build_file: str = ""


_STANDARD = ("src/main/java/", "src/main/resources/", "src/test/java/", "src/test/resources/")
LAYOUTS = {
    "flat": Layout("", "", "", ""),
    "plain": Layout("src/", "src/", "test/", "test/"),
    "eclipse": Layout("src/", "src/", "test/", "test/", ".classpath"),
    "maven": Layout(*_STANDARD, "pom.xml"),
    "gradle": Layout(*_STANDARD, "build.gradle"),
    "modules": Layout(*(f"core/{folder}" for folder in _STANDARD), "pom.xml"),
}


@attrs.define
class Build:
    """The declarations of a build file. A tool that cannot declare a setting omits it."""

    release: int = 0
    properties: dict = attrs.Factory(dict)
    excluded_tag: str = ""
    excluded_class: str = ""


def write_build(layout, build):
    """Return the build files of a layout."""
    match layout:
        case "maven":
            return {"pom.xml": _write_pom("app", _configure_maven(build))}
        case "modules":
            modules = (
                "<packaging>pom</packaging><modules><module>core</module><module>shop</module></modules>"
            )
            parent = f"<parent>{_write_coordinates('parent')}</parent>"
            return {
                "pom.xml": _write_pom("parent", modules + _configure_maven(build)),
                **{f"{name}/pom.xml": _write_pom(name, parent) for name in ("core", "shop")},
            }
        case "gradle":
            return {"build.gradle": _write_gradle(build)}
        case "eclipse":
            return {".classpath": _write_classpath(build)}
    return {}


def _write_coordinates(artifact):
    return f"<groupId>course</groupId><artifactId>{artifact}</artifactId><version>1</version>"


def _write_pom(artifact, content):
    return f"<project><modelVersion>4.0.0</modelVersion>{_write_coordinates(artifact)}{content}</project>\n"


def _configure_maven(build):
    text = surefire = ""
    if build.release:
        text += f"<properties><maven.compiler.release>{build.release}</maven.compiler.release></properties>"
    if build.properties:
        values = "".join(f"<{name}>{value}</{name}>" for name, value in build.properties.items())
        surefire += f"<systemPropertyVariables>{values}</systemPropertyVariables>"
    if build.excluded_tag:
        surefire += f"<excludedGroups>{build.excluded_tag}</excludedGroups>"
    if build.excluded_class:
        surefire += f"<excludes><exclude>**/{build.excluded_class}.java</exclude></excludes>"
    if surefire:
        plugin = f"<artifactId>maven-surefire-plugin</artifactId><configuration>{surefire}</configuration>"
        text += f"<build><plugins><plugin>{plugin}</plugin></plugins></build>"
    return text


def _write_gradle(build):
    lines = ["plugins { id 'java' }"]
    if build.release:
        lines.append(f"java {{ toolchain {{ languageVersion = JavaLanguageVersion.of({build.release}) }} }}")
    lines += ["test {", "    useJUnitPlatform()"]
    if build.excluded_tag:
        lines[-1] = f"    useJUnitPlatform {{ excludeTags '{build.excluded_tag}' }}"
    lines += [f"    systemProperty '{name}', '{value}'" for name, value in build.properties.items()]
    if build.excluded_class:
        lines.append(f"    exclude '**/{build.excluded_class}.class'")
    return "\n".join([*lines, "}", ""])


def _write_classpath(build):
    entries = [("src", "src"), ("src", "test"), ("output", "bin")]
    if build.release:
        vm = "org.eclipse.jdt.internal.debug.ui.launcher.StandardVMType"
        entries.append(("con", f"org.eclipse.jdt.launching.JRE_CONTAINER/{vm}/JavaSE-{build.release}"))
    lines = "".join(f'<classpathentry kind="{kind}" path="{path}"/>' for kind, path in entries)
    return f"<classpath>{lines}</classpath>\n"
