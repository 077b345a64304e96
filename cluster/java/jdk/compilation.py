"""Compiles the Java sources of javacluster in one JVM: most of the time of a short `javac` is its start."""

from __future__ import annotations

import subprocess
from collections.abc import Mapping, Sequence
from importlib import resources
from pathlib import Path

import attrs

from cluster.java.jdk.find import Jdk
from cluster.java.jdk.training import MAIN_CLASS, SHAPES, write_shapes
from cluster.wire.runtimes import feature_release

HARNESS = "harness"
"""The compiler, the analyzer and the launcher."""
INSIDE = "inside"
"""Classes of the launcher that are different inside `java.base`."""
IMAGE = "image"
"""The program that makes an image of the JDK's modules. A newer `jlink` may lack the classes for it."""
LINKED = "linked"
"""Classes that link string concatenation and lambdas on JDK 17."""
LINKAGE = "linkage"
"""The program that patches the JDK to use them, `LinkedFrames` and `LinkedProxies`."""
LAMBDAS = "lambdas"
"""The program that links and patches JUnit's jars."""
TRAINING = "training"

QUICK = ("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC")
"""Flags for a JVM that does not run for long."""

_SOURCES = {
    HARNESS: ("compiler/*.java", "launcher/*.java", "shared/*.java", "assist/*.java"),
    INSIDE: ("inside/ClassPath.java", "inside/Host.java", "inside/Linked*.java", "inside/*Hook.java"),
    IMAGE: ("modules/Image.java",),
    LINKED: ("inside/Concat.java", "inside/Instances.java", "inside/StringConcatFactory.java"),
    LINKAGE: ("modules/Linkage.java",),
    LAMBDAS: ("modules/Lambda*.java", "modules/Patches.java", "modules/Shortcuts.java"),
    TRAINING: ("training/*.java",),
}
"""The sources of each part."""
_RELEASES = {LINKED: (17,), LINKAGE: range(17, 22), LAMBDAS: range(17, 22)}
"""The JDKs for the parts that later ones don't need or can't compile."""
_INTERNAL = {
    HARNESS: (
        "java.base/jdk.internal.misc",
        "java.base/jdk.internal.vm.annotation",
        "jdk.compiler/com.sun.tools.javac.api",
        "jdk.compiler/com.sun.tools.javac.code",
        "jdk.compiler/com.sun.tools.javac.comp",
        "jdk.compiler/com.sun.tools.javac.jvm",
        "jdk.compiler/com.sun.tools.javac.main",
        "jdk.compiler/com.sun.tools.javac.tree",
        "jdk.compiler/com.sun.tools.javac.util",
    ),
    IMAGE: (
        "java.base/jdk.internal.jimage",
        "java.base/jdk.internal.module",
        "jdk.jlink/jdk.tools.jlink.internal",
        "jdk.jlink/jdk.tools.jlink.internal.plugins",
        "jdk.jlink/jdk.tools.jlink.plugin",
    ),
    LINKAGE: ("java.base/jdk.internal.org.objectweb.asm",),
    LAMBDAS: ("java.base/jdk.internal.org.objectweb.asm", "java.base/jdk.internal.org.objectweb.asm.commons"),
}
"""Packages that a part uses though their modules, named first, do not export them."""
_COMMON = ("-proc:none", "-encoding", "UTF-8", "-XDignore.symbol.file")
_PATCHING = ("--patch-module", f"java.base=classes/{HARNESS}:inside")
_FURTHER = {INSIDE: _PATCHING, LINKED: _PATCHING, LINKAGE: ("--class-path", f"classes/{IMAGE}")}
"""Further arguments for the compiler."""


@attrs.frozen
class Compiled:
    """The result of a compilation.

    Attributes:
        classes: a directory of class files for each part that compiled.
        said: the compiler's messages.
        complete: whether another attempt would give the same; if not, the host lacked something.
        archive: where the JVM wrote the compiler's CDS archive, if it could.
    """

    classes: dict[str, Path]
    said: str
    complete: bool
    archive: Path


def read_sources(folder: str) -> dict[str, str]:
    """Return the sources in a folder of `harness`, sorted by file name."""
    files = resources.files("cluster.java").joinpath(f"harness/{folder}").iterdir()
    return dict(sorted((each.name, each.read_text("utf-8")) for each in files if each.name.endswith(".java")))


def sources() -> dict[str, bytes]:
    """Return the sources of all parts, by path."""
    folders = ("assist", "compiler", "inside", "launcher", "modules", "shared")
    found = {f"{folder}/{name}": text for folder in folders for name, text in read_sources(folder).items()}
    found[f"training/{SHAPES}.java"] = write_shapes()
    found[f"training/{MAIN_CLASS}.java"] = read_sources("training")[f"{MAIN_CLASS}.java"]
    return {path: text.encode() for path, text in found.items()}


def access(part: str) -> tuple[str, ...]:
    """Return the flags that let the sources and classes of a part use the JDK's internal packages."""
    packages = _INTERNAL.get(part, ())
    modules = {package.partition("/")[0] for package in packages}
    return (
        *(f"--add-modules={module}" for module in sorted(modules)),
        *(f"--add-exports={package}=ALL-UNNAMED" for package in packages),
    )


def write_classes(classes: Mapping[str, bytes], directory: Path) -> None:
    """Write class files, given by path, into a directory."""
    for path, data in classes.items():
        (directory / path).parent.mkdir(parents=True, exist_ok=True)
        (directory / path).write_bytes(data)


def compile_parts(jdk: Jdk, work: Path, limit_s: float, warnings: Sequence[str] = ("-nowarn",)) -> Compiled:
    """Compile all parts in the empty directory `work`, within one time limit.

    Raises:
        OSError: the JVM could not be started, or a file could not be written.
        subprocess.TimeoutExpired: the JVM did not end in time.
    """
    for name, text in sources().items():
        (work / name).parent.mkdir(exist_ok=True)
        (work / name).write_bytes(text)
    release = feature_release(jdk.version)
    parts = [part for part in _SOURCES if part not in _RELEASES or release in _RELEASES[part]]
    for part in parts:
        # Paths are relative, as a space would end one.
        paths = sorted(str(path.relative_to(work)) for name in _SOURCES[part] for path in work.glob(name))
        options = (*warnings, *_COMMON, *access(part), *_FURTHER.get(part, ()))
        arguments = (*options, "-d", f"classes/{part}", *paths)
        (work / f"{part}.txt").write_text("\n".join(arguments), encoding="utf-8")
    archive = work / "compiler.jsa"
    done = subprocess.run(
        [
            str(jdk.java),
            *QUICK,
            f"-XX:ArchiveClassesAtExit={archive}",
            "modules/Build.java",
            *(f"{part}.txt" for part in parts),
        ],
        cwd=work,
        stdin=subprocess.DEVNULL,
        capture_output=True,
        timeout=limit_s,
        check=False,
        env={"LC_ALL": "C.UTF-8"},
    )
    names = done.stdout.decode("utf-8", "replace").split()
    classes = {part: work / "classes" / part for part in parts if f"{part}.txt" in names}
    said = done.stderr.decode("utf-8", "replace").strip()
    return Compiled(classes, said, done.returncode == 0, archive)
