"""The CDS archives for JVMs that run unit tests: they have JUnit's classes beside those of the JDK.

A JVM can use archived classes of jars only if its class path begins with these jars, and then always finds
them. A program must not find a library that it did not ask for, so there is one archive with JUnit 5, and one
with JUnit 4 too. An archive halves the CPU time of a short test class.
"""

from __future__ import annotations

import itertools
import os
import zipfile
from collections.abc import Collection, Mapping, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path

import attrs

from cluster.java.compile.classfile import run_steps
from cluster.java.compile.references import read_references
from cluster.java.jdk import cds_archive
from cluster.java.jdk.artifact_cache import Artifact, discard, name_of
from cluster.java.jdk.compilation import QUICK, read_sources
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import LIBRARIES
from cluster.java.vm.protocol import NONCE_BYTES, WARM_ORDER, WARM_TESTS_ORDER, encode_opening, encode_task
from cluster.limits import MIB
from cluster.wire.runtimes import feature_release

JUPITER = ("junit5",)
VINTAGE = ("junit-vintage", "junit4", *JUPITER)
"""The libraries that run tests of JUnit 4, in the order of their class path."""
_TRAINING_TESTS = {VINTAGE: "TrainingJunit4", JUPITER: "TrainingTests"}
"""The test class that uses the libraries of each archive; the largest archive comes first."""
_ENGINES = ("org.junit.vintage.engine.VintageTestEngine", "org.junit.jupiter.engine.JupiterTestEngine")
_IDLE_LISTENER = "org.junit.platform.launcher.listeners.UniqueIdTrackingListener"
"""JUnit's own service, which does nothing without a setting."""
_FIRST_ID = 100_000
"""Above the numbers that a JVM gives to the classes of its list."""
_KIND = "junit"
_LINKING_SINCE = 25
"""From this JDK on, the archive also has JUnit's lambdas linked, which saves another third."""
_INLINE_JOINS_SINCE = 19
"""As in `Options.java`: the archived driver must equal the one that the worker's compiler makes."""


@attrs.frozen
class JunitArchive:
    """An archive that works.

    Attributes:
        libraries: those whose classes it has.
        jars: the beginning of the class path of a JVM that uses the archive.
        conflicts: other libraries that have a class of the same name as one of these. The archived class
            would win, whatever the order of the libraries.
        flags: further flags of a JVM that has no other libraries.
        linked: has the directories that such a JVM must see in place of the libraries (`linked_jars`).
    """

    artifact: Artifact
    libraries: tuple[str, ...]
    jars: tuple[str, ...]
    conflicts: frozenset[str]
    flags: tuple[str, ...]
    linked: Artifact | None = None

    @property
    def artifacts(self) -> tuple[Artifact, ...]:
        """The files that a JVM with this archive needs."""
        return (self.artifact, self.linked) if self.linked else (self.artifact,)

    def suits(self, libraries: Collection[str]) -> bool:
        """Return whether a JVM that runs unit tests with these libraries may use the archive."""
        return set(self.libraries) <= set(libraries) and self.conflicts.isdisjoint(libraries)


def driver_sources() -> dict[str, str]:
    """Return the sources of the classes that run tests with JUnit, by file name."""
    return read_sources("unit_tests")


def list_jars(libraries: Path, names: Sequence[str]) -> list[Path]:
    """Return the jars of the named libraries in the order of the class path; none if the host lacks one."""
    found = [sorted((libraries / name).glob("*.jar")) for name in names]
    return [jar for jars in found for jar in jars] if all(found) else []


def list_archives(base: Path) -> set[Path]:
    """Return the archives that are kept beside the one for other programs, whether they work or not."""
    return set(base.parent.glob(f"{base.stem}-{_KIND}-*.jsa"))


def prepare(
    java: Sequence[str],
    base: Path,
    jdk: Jdk,
    libraries: Path,
    inside: str,
    *,
    in_image: bool,
    linked: Artifact | None = None,
) -> list[JunitArchive]:
    """Return the archives that work or can be made, the one with most libraries first.

    Blocks for some five seconds at a first start. The caller must hold the directory's `JUNIT_LOCK`.

    Args:
        java: as for `cds_archive.prepare`.
        base: the archive for other programs; these are kept beside it, and removed with it.
        jdk: compiles the training tests.
        libraries: the directory with the host's libraries.
        inside: the path at which JVMs see that directory.
        in_image: whether the launcher is part of the JDK's modules, not on the boot class path.
        linked: has the directories that `java` sees in place of JUnit's libraries, if any.
    """
    jars = {names: found for names in _TRAINING_TESTS if (found := list_jars(libraries, names))}
    if not jars:
        return []
    training = read_sources("training")
    tests = [_TRAINING_TESTS[names] for names in jars]
    sources = driver_sources() | {f"{name}.java": training[f"{name}.java"] for name in tests}
    links = feature_release(jdk.version) >= _LINKING_SINCE and in_image
    dump_flags = ("-XX:+AOTClassLinking",) if links else ()
    origin = linked.path if linked else libraries
    plans = {}
    for names, found in jars.items():
        suffix = name_of(_KIND, str(origin), sources, dump_flags, names)
        paths = tuple(f"{inside}/{jar.relative_to(libraries)}" for jar in found)
        plans[cds_archive.Plan(base.with_name(f"{base.stem}-{suffix}.jsa"), paths)] = names
    trainer = partial(_train, jdk, sources, tests, libraries, next(iter(jars)), inside, dump_flags)
    archives: list[JunitArchive] = []
    with suppress(OSError, zipfile.BadZipFile):
        classes = {library.name: _list_classes(library) for library in libraries.iterdir()}
        for plan in cds_archive.ensure(java, list(plans), trainer, _KIND):
            names = plans[plan]
            conflicts = _find_conflicts(classes, names)
            flags = _name_engines(jars[names])
            archives.append(JunitArchive(Artifact(plan.path), names, plan.jars, conflicts, flags, linked))
    if archives:
        for other in list_archives(base) - {plan.path for plan in plans}:
            with suppress(OSError):
                discard(other)
    return archives


def _find_conflicts(classes: Mapping[str, set[str]], archived: Collection[str]) -> frozenset[str]:
    """Return the other libraries that have a class of the archived ones, given the classes of each."""
    own = set().union(*(classes[name] for name in archived))
    return frozenset(name for name in classes if name not in archived and not own.isdisjoint(classes[name]))


def _name_engines(jars: Sequence[Path]) -> tuple[str, ...]:
    """Return the flag for `Launchers.java`; none if the jars offer JUnit more than its own engines."""
    providers: list[str] = []
    for jar in jars:
        with zipfile.ZipFile(jar) as archive:
            for name in archive.namelist():
                if name.startswith("META-INF/services/org.junit.platform."):
                    providers += archive.read(name).decode(errors="replace").split()
    engines = [name for name in dict.fromkeys(providers) if name != _IDLE_LISTENER]
    return (f"-Djavacluster.engines={','.join(engines)}",) if engines and set(engines) <= {*_ENGINES} else ()


def _list_classes(library: Path) -> set[str]:
    """Return the paths of a library's class files."""
    entries: set[str] = set()
    for jar in library.glob("*.jar"):
        with zipfile.ZipFile(jar) as archive:
            entries.update(archive.namelist())
    return {name for name in entries if name.endswith(".class") and not name.endswith("module-info.class")}


def _train(
    jdk: Jdk,
    sources: dict[str, str],
    tests: Sequence[str],
    libraries: Path,
    names: Sequence[str],
    inside: str,
    dump_flags: tuple[str, ...],
    work: Path,
) -> cds_archive.Training | None:
    """Compile the driver and the training tests, and return the run of both with the named libraries."""
    for name, text in sources.items():
        (work / name).write_text(text, encoding="utf-8")
    output = work / "compiled"
    javac = [str(jdk.javac), *(f"-J{flag}" for flag in QUICK), "-proc:none", "-encoding", "UTF-8"]
    if feature_release(jdk.version) >= _INLINE_JOINS_SINCE:
        javac.append("-XDstringConcat=inline")
    jars = list_jars(libraries, names)
    paths = ("-cp", os.pathsep.join(map(str, jars)), "-d", str(output))
    if not cds_archive.succeeds((*javac, *paths, *(str(work / name) for name in sources))):
        return None
    driver = {
        str(file.relative_to(output).with_suffix("")): file.read_bytes()
        for file in output.glob("*/**/*.class")
    }
    classes = {file.stem: file.read_bytes() for file in output.glob("*.class")}
    classes |= cds_archive.training_classes(jdk, work.parent)
    arguments = tuple(f"+{name}" for name in tests)
    task = encode_task(bytes(2 * NONCE_BYTES), "main", MIB, "", arguments, classes, stdin=b"")
    orders = encode_opening(names, driver) + WARM_TESTS_ORDER + WARM_ORDER * cds_archive.STEPS + task
    flags = (f"-D{LIBRARIES}={inside}", *_name_engines(jars))
    return cds_archive.Training(flags, orders, dump_flags, _list_driver(driver, output))


def _list_driver(driver: Mapping[str, bytes], source: Path) -> str:
    """Return the class list's lines for the driver, whose own class loader a training run ignores.

    A JVM takes an archived class in place of equal bytes, and so neither parses nor verifies these.
    """
    if len(str(source).split()) > 1:  # the list has no quotes
        return ""
    classes = [run_steps(read_references(data)) for data in driver.values()]
    numbers = itertools.count(_FIRST_ID)
    ids = {name: next(numbers) for name in sorted({name for each in classes for name in each.supertypes})}
    lines = [f"{name.decode()} id: {number}" for name, number in ids.items()]
    for each in classes:
        interfaces = "".join(f" {ids[name]}" for name in each.supertypes - {each.superclass})
        supertypes = f"super: {ids[each.superclass]}{interfaces and ' interfaces:'}{interfaces}"
        lines.append(f"{each.name.decode()} id: {next(numbers)} {supertypes} source: {source}")
    return "\n".join((*lines, ""))
