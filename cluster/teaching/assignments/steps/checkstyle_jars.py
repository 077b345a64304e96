"""Finds the jars of Checkstyle: the project's version from Maven, or else the distribution's package."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path

import attrs

from cluster.api.jars import InvalidJar, list_jar
from cluster.archives.member import ArchiveError, Member
from cluster.limits import MIB
from cluster.projects import resolver
from cluster.projects.checkstyle import ARTIFACT, GROUP
from cluster.projects.dependencies import Declarations, Dependency, DependencyError

PACKAGE_FOLDER = Path("/usr/share/java")

_PACKAGE_JARS = (
    "checkstyle",
    "antlr",
    "antlr4-runtime",
    "commons-beanutils",
    "commons-collections3",
    "commons-logging",
    "guava",
    "Saxon-HE",
)
"""The jars of Debian's package, without those that only its command line needs."""

_CHECKER = "com/puppycrawl/tools/checkstyle/Checker.class"
_POM_PROPERTIES = f"META-INF/maven/{GROUP}/{ARTIFACT}/pom.properties"
_RELEASE_TO_MAJOR = 44
_RESOURCE_MAX = 4 * MIB


@attrs.frozen
class CheckstyleJars:
    """A class path with Checkstyle.

    Attributes:
        jars: contents by file name.
        release: the oldest Java that runs them.
        members: their files by name.
    """

    version: str
    jars: Mapping[str, bytes]
    release: int
    members: Mapping[str, Member]

    def read(self, name: str) -> bytes | None:
        """Return a resource, such as `sun_checks.xml`; None if there is none."""
        return _read(self.members, name)


def find_checkstyle(
    version: str, extensions: Sequence[Dependency], java_max: int, now: float | None
) -> tuple[CheckstyleJars, str]:
    """Return the jars, and a warning if they are not those of this version.

    Args:
        java_max: the cluster's newest JDK.
        now: as for `dependencies.resolve`.

    Raises:
        DependencyError: neither Maven nor the distribution has usable jars.
    """
    installed = find_installed()
    if installed and installed.version == version and not extensions:
        return installed, ""
    try:
        declared = Declarations((Dependency(GROUP, ARTIFACT, version), *extensions))
        found = _load(resolver.resolve(declared, now=now), version)
        if found.release > java_max:
            raise DependencyError(
                f"it needs JDK {found.release}: install that on the cluster, or set `style: {{version: …}}`"
            )
    except DependencyError as error:
        wanted = " with ".join([version, *map(str, extensions)])
        if installed is None:
            raise DependencyError(
                f"Checkstyle {wanted} is not available: {error}. Or install the package `checkstyle`"
            ) from error
        return installed, (
            f"the installed Checkstyle {installed.version} runs in place of {wanted}, "
            f"so violations may differ: {error}"
        )
    return found, ""


def list_installed_jars() -> list[Path]:
    """Return the paths at which the distribution's package has its jars."""
    return [PACKAGE_FOLDER / f"{name}.jar" for name in _PACKAGE_JARS]


def find_installed() -> CheckstyleJars | None:
    """Return the jars of the distribution's package; None if it is missing."""
    try:
        return _load(list_installed_jars(), "")
    except DependencyError:
        return None


def _load(paths: Sequence[Path], version: str) -> CheckstyleJars:
    jars: dict[str, bytes] = {}
    members: dict[str, Member] = {}
    for path in paths:
        try:
            jars[path.name] = path.read_bytes()
            added = {member.name: member for member in list_jar(jars[path.name])}
        except (OSError, InvalidJar) as error:
            raise DependencyError(f"{path.name} cannot be read: {error}") from error
        members = added | members  # as on a class path, the first jar with a name wins
    checker = _read(members, _CHECKER)
    if not checker:
        raise DependencyError("its jars lack the class Checker: use another version")
    pom_properties = _read(members, _POM_PROPERTIES) or b""
    if stated := re.search(rb"(?m)^version=([\w.-]+)", pom_properties):
        version = stated[1].decode()
    major_version = int.from_bytes(checker[6:8], "big")  # in the header of a class file
    return CheckstyleJars(version, jars, major_version - _RELEASE_TO_MAJOR, members)


def _read(members: Mapping[str, Member], name: str) -> bytes | None:
    member = members.get(name)
    if member is None or member.is_folder:
        return None
    try:
        return member.read(_RESOURCE_MAX)
    except ArchiveError as error:
        raise DependencyError(f"{name} in Checkstyle's jars cannot be read: {error}") from error
