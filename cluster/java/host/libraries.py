"""The libraries of a host: named sets of jars that programs may use.

Their jars are copied once into the artifact cache: so JVMs find the same ones during an update, and the
programs' user may read them. A library that lacks a jar is left out, and the others are there.
"""

from __future__ import annotations

import contextlib
import glob
import hashlib
import re
import shutil
import zipfile
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping
from functools import partial
from pathlib import Path

import attrs

from cluster.java.host.packages import install_command, look_up
from cluster.java.jdk.artifact_cache import Artifact, locked, name_of, provide, states
from cluster.java.uploads.jar_contents import MOCKITO_PACKAGE, MOCKITO_SETTINGS
from cluster.limits import LIBRARIES_MAX
from cluster.wire.runtimes import Library

_JARS = Path("/usr/share/java")
"""Where Debian and Ubuntu have the jars of their packages, each also by a name without a version."""
_NAMES_MAX = 64
"""Names that a library's `packages` may have."""
_DEPTH = 3
"""A package without classes stands for those in it only from this depth on: `org` or `com.github` would claim
what is nobody's."""
_VERSIONS = "META-INF/"
_SERVICE = re.compile(
    r"META-INF/services/(?!org\.junit\.|javax\.annotation\.|com\.sun\.source\.)([\w.$]{1,200})"
)
"""Matches a list of providers, except those for JUnit and for the compiler, which programs do not load."""
_MANIFEST = "META-INF/MANIFEST.MF"
_CLASS_PATH = re.compile(rb"^class-path:.*\n(?: .*\n)*", re.IGNORECASE | re.MULTILINE)
_SIGNATURE = re.compile(r"META-INF/[^/]+\.SF", re.IGNORECASE)
_JUNIT_ENGINES = ("org.junit.jupiter", "org.junit.platform", "org.junit.vintage")
_VINTAGE = "junit-vintage"
_VINTAGE_ENGINE = "org/junit/vintage/engine/VintageTestEngine.class"
_PLATFORM_CLASS = re.compile(rb"org/junit/platform/[\w/$]+")
_UNUSUAL = re.compile(r"[^A-Za-z0-9._+-]")
"""Characters that names of copies must not have: a colon, for one, would end an element of the class path."""

_VERSION = r"\d{1,9}(?:\.\d{1,9}){1,4}(?:[.-][\w.-]{1,14})?"
_POM = re.compile(r"META-INF/maven/[^/]+/([^/]+)/pom\.properties")
_IN_POM = re.compile(rf"^version=({_VERSION})\s*$", re.MULTILINE | re.ASCII)
_IN_MANIFEST = re.compile(rf"^Implementation-Version: ({_VERSION})\s*$", re.MULTILINE | re.ASCII)
_IN_NAME = re.compile(rf"-({_VERSION})\.jar$", re.ASCII)


@attrs.frozen
class _Provided:
    """A library that a package of the distribution provides; `optional` jars are not in all its releases."""

    package: str
    jars: str
    optional: str = ""

    def paths(self) -> tuple[Path, ...]:
        optional = (_JARS / f"{name}.jar" for name in self.optional.split())
        return (*(_JARS / f"{name}.jar" for name in self.jars.split()), *filter(Path.is_file, optional))


_PROVIDED = {
    "junit4": _Provided("junit4", "junit4 hamcrest"),
    "junit5": _Provided(
        "junit5",
        "junit-jupiter-api junit-jupiter-params junit-jupiter-engine junit-platform-commons "
        "junit-platform-engine junit-platform-launcher junit-platform-console opentest4j apiguardian-api "
        "univocity-parsers picocli",
    ),
    _VINTAGE: _Provided("junit5", "junit-vintage-engine"),
    "assertj": _Provided("libassertj-core-java", "assertj-core byte-buddy"),
    "hamcrest": _Provided("libhamcrest-java", "hamcrest"),
    "mockito": _Provided(
        "libmockito-java", "mockito-core byte-buddy byte-buddy-agent objenesis", "mockito-junit-jupiter"
    ),
    "javatuples": _Provided("libjavatuples-java", "javatuples"),
    "gson": _Provided("libgoogle-gson-java", "gson"),
}


@attrs.frozen
class Libraries:
    """The libraries that a node offers.

    Attributes:
        offered: what is advertised to other nodes, sorted by name.
        missing: a sentence for each that was left out.
        kept: the directory with a directory for each library; None where there is no library.
    """

    offered: tuple[Library, ...] = ()
    missing: tuple[str, ...] = ()
    kept: Artifact | None = None

    @property
    def path(self) -> Path | None:
        """The directory in `kept`."""
        return self.kept.path if self.kept is not None else None

    def release(self) -> None:
        """Let the copies be removed; no JVM may still use them."""
        if self.kept is not None:
            self.kept.release()


def distribution_jars() -> list[Path]:
    """Return the installed jars of all libraries that the distribution's packages provide."""
    return sorted({path for provided in _PROVIDED.values() for path in provided.paths() if path.is_file()})


def install_advice(configured: Collection[str] = ()) -> str:
    """Return the command that installs `list_missing_packages`; empty if there are none."""
    packages = list_missing_packages(configured)
    return install_command(packages) if packages else ""


def list_missing_packages(configured: Collection[str]) -> list[str]:
    """Return the packages of the libraries that this host lacks, and that `java.libraries` does not name."""
    lacking = [
        provided.package
        for name, provided in _PROVIDED.items()
        if not {name, provided.package} & set(configured) and not all(map(Path.is_file, provided.paths()))
    ]
    return list(dict.fromkeys(lacking)) if look_up("libraries") else []


def prepare(configured: Mapping[str, Iterable[str]], directory: Path) -> Libraries:
    """Find, check and copy the libraries of this host.

    Blocks for a tenth of a second, or for some more at a first start.

    Args:
        configured: `java.libraries`; it comes before what packages provide.
        directory: the artifact cache.
    """
    found: dict[str, _Found] = {}
    versions: dict[str, str] = {}
    missing = []
    for name, jars in sorted(_wanted(configured).items()):
        try:
            found[name] = _Found.of(jars)
            versions[name] = read_version(_main_jar(name, jars))
        except (OSError, zipfile.BadZipFile) as error:
            missing.append(_lacking(name, error, configured))
    if not found:
        return Libraries(missing=tuple(missing))
    try:
        kept = _keep(found, directory) or _keep(found, directory)
    except OSError as error:
        return Libraries(missing=(*missing, f"libraries can't be copied to {directory}: {error}"))
    if kept is None:
        return Libraries(missing=(*missing, "libraries were updated while they were copied"))
    offered = [
        Library(
            name,
            _claims(library.packages, _others(found, name)),
            library.digest,
            library.services,
            versions[name],
        )
        for name, library in found.items()
    ]
    return Libraries(tuple(offered), tuple(missing), kept)


def list_wanted_jars(configured: Mapping[str, Iterable[str]]) -> list[Path]:
    """Return the jars that `prepare` looks for, whether they exist or not."""
    return [jar for jars in _wanted(configured).values() for jar in jars]


def _wanted(configured: Mapping[str, Iterable[str]]) -> dict[str, tuple[Path, ...]]:
    jars = {name: tuple(map(Path, paths)) for name, paths in configured.items()}
    for name, provided in _PROVIDED.items():
        if len(jars) < LIBRARIES_MAX:
            jars.setdefault(name, provided.paths())
    if "junit5" in configured and _VINTAGE not in configured and not _needs_vintage_engine(jars["junit5"]):
        jars.pop(_VINTAGE, None)
    return {name: paths for name, paths in jars.items() if paths}


def _needs_vintage_engine(junit: Iterable[Path]) -> bool:
    """Whether a configured JUnit has no engine for tests of JUnit 4, and all that the distribution's uses."""
    entries: set[str] = set()
    used: set[str] = set()
    try:
        for jar in junit:
            with zipfile.ZipFile(jar) as archive:
                entries.update(archive.namelist())
        for jar in _PROVIDED[_VINTAGE].paths():
            with zipfile.ZipFile(jar) as archive:
                for name in filter(lambda name: name.endswith(".class"), archive.namelist()):
                    used.update(
                        f"{each.decode()}.class" for each in _PLATFORM_CLASS.findall(archive.read(name))
                    )
    except (OSError, zipfile.BadZipFile):
        return False
    return _VINTAGE_ENGINE not in entries and bool(used) and used <= entries


def _main_jar(name: str, jars: tuple[Path, ...]) -> Path:
    """Return the jar whose version is the library's: the first that is named after it, or else the first."""
    stem = _PROVIDED[name].jars.split()[0] if name in _PROVIDED else name
    return next((jar for jar in jars if jar.name.startswith(stem)), jars[0])


def _lacking(name: str, error: Exception, configured: Collection[str]) -> str:
    if name in configured:
        return f"library {name} is left out: {error}; correct java.libraries.{name}"
    how = install_command([_PROVIDED[name].package]) or f"name its jars in java.libraries.{name}"
    return f"library {name} is not installed: {how}"


@attrs.frozen
class _Found:
    """A library whose jars are all there.

    Attributes:
        jars: its files, without links.
        digest: of the jars' names and contents.
        services: types that it has service providers for.
    """

    jars: tuple[Path, ...]
    packages: frozenset[str]
    digest: str
    services: tuple[str, ...]

    @classmethod
    def of(cls, jars: Iterable[Path]) -> _Found:
        """Read the jars; raise OSError if one is missing or unreadable, and BadZipFile if one is no jar."""
        real = tuple(jar.resolve(strict=True) for jar in jars)
        packages: set[str] = set()
        services: set[str] = set()
        digest = hashlib.sha256()
        for jar in real:
            with jar.open("rb") as file:
                digest.update(f"{jar.name}\n".encode() + hashlib.file_digest(file, "sha256").digest())
                try:
                    with zipfile.ZipFile(file) as archive:
                        packages.update(_packages(archive.namelist()))
                        services.update(
                            found[1] for found in map(_SERVICE.fullmatch, archive.namelist()) if found
                        )
                except zipfile.BadZipFile as error:
                    raise zipfile.BadZipFile(f"{jar} is no jar ({error})") from error
        if MOCKITO_PACKAGE in packages:
            digest.update(MOCKITO_SETTINGS)
        return cls(real, frozenset(packages), digest.hexdigest()[:32], tuple(sorted(services))[:_NAMES_MAX])


def _packages(names: Iterable[str]) -> Iterator[str]:
    for name in names:
        package, _, file = name.rpartition("/")
        if package and file.endswith(".class") and not name.startswith(_VERSIONS):
            yield package.replace("/", ".")


def _others(found: Mapping[str, _Found], name: str) -> frozenset[str]:
    return frozenset().union(*(library.packages for other, library in found.items() if other != name))


def _claims(packages: Collection[str], others: Collection[str]) -> tuple[str, ...]:
    """Return the shortest names that all packages begin with, none of them wider than the library is.

    Such a name is a package with classes, or one from `_DEPTH` on that several begin with, and no package of
    another library. Where a name begins with another library's, such as `org.junit.jupiter` of JUnit 5 with
    `org.junit` of JUnit 4, the longer one decides.
    """
    claims = set(_shortest("", 0, frozenset(packages), others))
    if "org.junit" in claims:  # a standalone jar: gateways look for the engines by their own names
        claims.update(name for name in _JUNIT_ENGINES if f"{name}.engine" in packages)
    return tuple(sorted(claims))[:_NAMES_MAX]


def _shortest(above: str, depth: int, packages: frozenset[str], others: Collection[str]) -> Iterator[str]:
    """Return the names for packages that all begin with `above`, which has `depth` parts."""
    branches: dict[str, set[str]] = {}
    for package in packages:
        part = package[len(above) :].partition(".")[0]
        branches.setdefault(above + part, set()).add(package)
    for name, below in branches.items():
        is_wide = depth + 1 < _DEPTH or any(f"{other}.".startswith(f"{name}.") for other in others)
        if name in below or (len(below) > 1 and not is_wide and _parts(name, below) > 1):
            yield name
        else:
            yield from _shortest(f"{name}.", depth + 1, frozenset(below), others)


def _parts(name: str, below: Iterable[str]) -> int:
    """Return how many different parts follow the name."""
    return len({package[len(name) + 1 :].partition(".")[0] for package in below})


def _keep(found: Mapping[str, _Found], directory: Path) -> Artifact | None:
    """Return the directory with the copies, made if it is not there; None if a jar changed meanwhile."""
    made_of = states(jar for library in found.values() for jar in library.jars)
    told = [(name, library.digest) for name, library in found.items()]
    with locked(directory):
        return provide(directory / name_of("libraries", told), partial(_copy_all, found), made_of)


def _copy_all(found: Mapping[str, _Found], work: Path) -> Path:
    tree = work / "tree"
    for name, library in found.items():
        _copy(library.jars, tree / name)
        if MOCKITO_PACKAGE in library.packages:
            settings = tree / name / "00-settings.jar"
            settings.write_bytes(MOCKITO_SETTINGS)
            settings.chmod(0o644)
    return tree


def _copy(jars: Iterable[Path], directory: Path) -> None:
    """Copy a library's jars; their names begin with their numbers, by which the JVMs know their order.

    Other jars that a manifest names are left out of it, unless the jar is signed: they are no part of the
    library, and each JVM would look for them, which takes longer than to open those that are there.
    """
    directory.mkdir(parents=True)
    for number, jar in enumerate(jars, 10):
        copy = directory / f"{number}-{_UNUSUAL.sub('_', jar.name)}"
        with zipfile.ZipFile(jar) as archive:
            told = archive.read(_MANIFEST) if _MANIFEST in archive.namelist() else b""
            own = _CLASS_PATH.sub(b"", told)
            if told == own or any(map(_SIGNATURE.fullmatch, archive.namelist())):
                shutil.copyfile(jar, copy)
            else:
                _copy_with_manifest(archive, own, copy)
        copy.chmod(0o644)


def _copy_with_manifest(jar: zipfile.ZipFile, manifest: bytes, copy: Path) -> None:
    with zipfile.ZipFile(copy, "w") as copied:
        for entry in jar.infolist():
            data = manifest if entry.filename == _MANIFEST else jar.read(entry)
            entry.extra = b""
            copied.writestr(entry, data)


def read_version(jar: Path) -> str:
    """Return the version that the jar or one of its file names states, or an empty string.

    `Bundle-Version` does not count: in Debian's jars it is often out of date.

    Raises:
        OSError: the jar can't be read.
        zipfile.BadZipFile: it is no jar.
    """
    real = jar.resolve(strict=True)
    with zipfile.ZipFile(real) as archive:
        # A jar that bundles its dependencies has their POMs too.
        poms = filter(None, map(_POM.fullmatch, archive.namelist()))
        places = [
            (pom[0], _IN_POM) for pom in poms if _IN_NAME.sub("", real.name).removesuffix(".jar") == pom[1]
        ]
        for name, pattern in (*places, ("META-INF/MANIFEST.MF", _IN_MANIFEST)):
            with contextlib.suppress(KeyError, zlib.error):
                if found := pattern.search(archive.read(name).decode("latin-1")):
                    return found[1]
    # Debian's jars may state no version, but have a link that does.
    links = sorted(real.parent.glob(f"{glob.escape(real.stem)}-[0-9]*.jar"))
    for path in (real, jar, *(link for link in links if link.is_file() and link.samefile(real))):
        if found := _IN_NAME.search(path.name):
            return found[1]
    return ""
