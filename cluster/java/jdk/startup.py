"""The files that a JVM is started from (harness, image and archive), and the flags that name them."""

from __future__ import annotations

import os
from collections.abc import Callable, Collection
from contextlib import ExitStack, suppress
from functools import partial
from pathlib import Path

from cluster.java.jdk import cds_archive as archive
from cluster.java.jdk import junit_archive, linked_jars
from cluster.java.jdk import modules_image as image
from cluster.java.jdk.artifact_cache import JUNIT_LOCK, Artifact, discard, is_intact, locked, states
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import LIBRARIES, compiler_archive_of
from cluster.java.uploads.jar_cache import INSIDE_JARS, JarCache

_INSIDE_JAR = "/run/harness.jar"
_INSIDE_ARCHIVE = "/run/harness.jsa"
INSIDE_FILES = (_INSIDE_JAR, _INSIDE_ARCHIVE, f"{INSIDE_JARS}/mount-point")
INSIDE_LIBRARIES = "/run/libraries"
"""Where the libraries for programs are, in the sandbox: a directory for each."""
INSIDE_CLASSES = "/app"
"""Where a program's classes are, in the sandbox."""
INSIDE_INPUT = f"{INSIDE_CLASSES}/.stdin"
"""The file to which the launcher writes a program's prepared standard input, in the sandbox."""
INSIDE_WORK = "/tmp"  # noqa: S108  (inside)
"""A program's working directory, in the sandbox."""
_CLASS_PATH = f"{INSIDE_CLASSES}:{INSIDE_WORK}"
"""Plain `java` finds the files of the working directory as resources, too."""


class Launch:
    """Decides where a program's JVM finds the launcher, and the compiler's JVM the harness.

    The fastest way that works is used for the launcher: in the JDK's modules image, with a CDS archive; in
    the harness jar, with an archive; or in the jar without one. The compiler is always in the jar, and has an
    archive of its own.

    Args:
        jar: the harness, readable by the user that starts bubblewrap.
        confined: whether there is a sandbox, with paths of its own; the image can only be mounted in one.
        libraries: the directory with the libraries for programs; None: there are none.

    Attributes:
        deferred_junit: the work that `prepare` has left, if any. It blocks, returns the archives for
            `use_junit`, and raises BlockingIOError while another node does the same work.
    """

    def __init__(self, jdk: Jdk, jar: Path, *, confined: bool, libraries: Path | None = None) -> None:
        self._jdk = jdk
        self._jar = jar
        self._confined = confined
        self._libraries = libraries
        self._libraries_inside = INSIDE_LIBRARIES if confined else str(libraries)
        self.jars = JarCache(jar.parent, libraries, INSIDE_LIBRARIES if confined else "")
        self._for_compiler: Artifact | None = None
        with suppress(OSError):
            made_of = states((image.modules_of(jdk), jdk.home / "lib" / "server" / "libjvm.so"))
            if is_intact(compiler_archive_of(jar)):
                self._for_compiler = Artifact(compiler_archive_of(jar), made_of)
        self._archive: Artifact | None = None
        self._junit: list[junit_archive.JunitArchive] = []
        self._image: Artifact | None = None
        self._outdated: list[Artifact] = []
        self.deferred_junit: Callable[[], list[junit_archive.JunitArchive]] | None = None

    @property
    def has_image(self) -> bool:
        """Whether programs run on the image of the JDK's modules, and so with its patches."""
        return self._image is not None

    def mounted_files(self, *, for_program: bool, tested_with: Collection[str] = ()) -> dict[str, str]:
        """Return which of our files the sandbox mounts, and the path of each inside.

        Args:
            for_program: whether this is for a program's JVM, not for the compiler's.
            tested_with: the libraries with which the JVM will run unit tests; empty if it runs none.
        """
        mounts = self.jars.mounts
        if for_program and self._image:
            mounts[str(self._image.path)] = str(image.modules_of(self._jdk))
        else:
            mounts[str(self._jar)] = _INSIDE_JAR
        junit = self._find_junit(tested_with)
        if used := (junit.artifact if junit else self._archive) if for_program else self._for_compiler:
            mounts[str(used.path)] = _INSIDE_ARCHIVE
        if for_program and junit and junit.linked:
            mounts |= {
                str(junit.linked.path / name): f"{INSIDE_LIBRARIES}/{name}" for name in junit.libraries
            }
        return mounts

    def class_path(
        self, *, for_program: bool, classes: str = _CLASS_PATH, tested_with: Collection[str] = ()
    ) -> list[str]:
        """Return the class path flags: the compiler gets the harness, a program its own classes.

        Both get the path of the libraries. Which of them a program uses, its order says.

        Args:
            for_program, tested_with: as for `mounted_files`.
            classes: the program's class path; the launcher writes the classes to its first directory.
        """
        jar = _INSIDE_JAR if self._confined else str(self._jar)
        libraries = [f"-D{LIBRARIES}={self._libraries_inside}"] if self._libraries else []
        if not for_program:
            return [*self._archive_flag(self._for_compiler), *libraries, "-cp", jar]
        flags = [*self._boot_flags(), *libraries]
        if (junit := self._find_junit(tested_with)) is None:
            return [*self._archive_flag(self._archive), *flags, "-cp", classes]
        flags += junit.flags if tuple(tested_with) == junit.libraries else ()
        return [*self._archive_flag(junit.artifact), *flags, "-cp", os.pathsep.join((*junit.jars, classes))]

    def _find_junit(self, tested_with: Collection[str]) -> junit_archive.JunitArchive | None:
        return next((each for each in self._junit if each.suits(tested_with)), None)

    def _boot_flags(self) -> list[str]:
        return [] if self._image else [f"-Xbootclasspath/a:{_INSIDE_JAR if self._confined else self._jar}"]

    def _archive_flag(self, used: Artifact | None) -> list[str]:
        if used is None:
            return []
        return [f"-XX:SharedArchiveFile={_INSIDE_ARCHIVE if self._confined else used.path}"]

    def prepare(self, bwrap: str, *, defer_junit: bool = False) -> bool:
        """Make or find image and archives; return whether there is an archive.

        Takes some ten seconds at a first start. With `defer_junit`, JUnit's archives are left to
        `deferred_junit` if the cache has none.
        """
        self._prepare_programs(bwrap)
        libraries = self._libraries
        if self._archive and libraries and junit_archive.list_jars(libraries, junit_archive.JUPITER):
            origin = self._image.path if self._image else self._jar
            make = partial(self._make_junit, origin, bwrap, self._archive.path, libraries)
            if defer_junit and not junit_archive.list_archives(self._archive.path):
                self.deferred_junit = partial(make, wait=False)
            else:
                with suppress(OSError):
                    self.use_junit(make(wait=True))
        return self._archive is not None

    def is_first_start(self) -> bool:
        """Whether the cache has no archive for programs yet."""
        patterns = ("image-*.jsa", f"{self._jar.stem}-bare.jsa")
        return not any(path for pattern in patterns for path in self._jar.parent.glob(pattern))

    def use_junit(self, archives: list[junit_archive.JunitArchive]) -> None:
        """Start the JVMs of unit tests from these archives, unless the JDK was updated meanwhile."""
        self._junit = archives
        if self._archive is None:
            self._stop_using_junit()

    def _prepare_programs(self, bwrap: str) -> None:
        """Make or find the image, and the archive for programs without unit tests.

        An image for which no archive can be made is not used: without an archive, the launcher starts as fast
        from the jar.
        """
        directory = self._jar.parent
        self._let_go()
        try:
            with locked(directory):
                self._image = image.prepare(self._jdk, directory) if self._confined else None
                if self._image and self._archived(self._image.path, bwrap):
                    return
                if self._image:
                    path = self._image.path
                    self._let_go()
                    with suppress(OSError):  # the next start makes it anew, unless another node holds it
                        discard(path)
                self._archived(self._jar, bwrap)
        except OSError:
            self._let_go()

    def _archived(self, origin: Path, bwrap: str) -> bool:
        """Make or find the archive for JVMs that start from `origin`; return whether there is one.

        The archive is made with `origin` mounted as in the sandbox.
        """
        made = origin.with_suffix(".jsa") if self._confined else origin.with_name(f"{origin.stem}-bare.jsa")
        if not archive.prepare(self._java(origin, bwrap), made, self._jdk):
            return False
        self._archive = Artifact(made)
        return True

    def _make_junit(
        self, origin: Path, bwrap: str, base: Path, libraries: Path, *, wait: bool
    ) -> list[junit_archive.JunitArchive]:
        """Return JUnit's archives: of the linked jars if possible, or else of the unchanged ones."""

        def attempt(linked: Artifact | None) -> list[junit_archive.JunitArchive]:
            java = self._java(origin, bwrap, libraries, linked)
            inside = self._libraries_inside
            in_image = self._image is not None
            return junit_archive.prepare(
                java, base, self._jdk, libraries, inside, in_image=in_image, linked=linked
            )

        jars = junit_archive.list_jars(libraries, junit_archive.VINTAGE)
        jars = jars or junit_archive.list_jars(libraries, junit_archive.JUPITER)
        with locked(origin.parent, JUNIT_LOCK, wait=wait):
            # Only the image hides the frames of the linked classes.
            if self._image and (linked := linked_jars.prepare(self._jdk, origin.parent, jars)):
                with ExitStack() as unused:
                    unused.callback(linked.release)
                    if made := attempt(linked):
                        unused.pop_all()
                        return made
            return attempt(None)

    def _java(
        self, origin: Path, bwrap: str, libraries: Path | None = None, linked: Artifact | None = None
    ) -> tuple[str, ...]:
        """Return the command for a JVM that sees these files where the sandbox has them."""
        prefix: tuple[str, ...] = ()
        if self._confined:
            inside = str(image.modules_of(self._jdk)) if self._image else _INSIDE_JAR
            run = ("--tmpfs", str(Path(_INSIDE_JAR).parent)) if libraries or not self._image else ()
            # The directory comes first, as it may contain the JDK (`readable`), and so what is mounted in it.
            prefix = (bwrap, "--dev-bind", "/", "/", *run, "--bind", str(origin.parent), str(origin.parent))
            prefix += ("--ro-bind", str(libraries), INSIDE_LIBRARIES) if libraries else ()
            for library in sorted(linked.path.iterdir()) if linked else ():
                prefix += ("--ro-bind", str(library), f"{INSIDE_LIBRARIES}/{library.name}")
            prefix += ("--ro-bind", str(origin), inside, "--")
        return (*prefix, str(self._jdk.java), *self._boot_flags())

    @property
    def dropped(self) -> int:
        """The number of artifacts from which JVMs no longer start."""
        return len(self._outdated)

    def is_outdated(self) -> bool:
        """Whether an artifact no longer fits the host's files, or was dropped. Blocks."""
        of_junit = [artifact for each in self._junit for artifact in each.artifacts]
        used = filter(None, (self._for_compiler, self._image, self._archive, *of_junit))
        return bool(self._outdated) or not all(artifact.fits() for artifact in used)

    def drop_outdated(self) -> None:
        """Start JVMs without the artifacts that no longer fit, while the next generation is prepared."""
        if self._for_compiler and not self._for_compiler.fits():
            self._outdated.append(self._for_compiler)
            self._for_compiler = None
        if not all(artifact.fits() for each in self._junit for artifact in each.artifacts):
            self._stop_using_junit()
        if (self._image and not self._image.fits()) or (self._archive and not self._archive.fits()):
            self._stop_using()

    def _stop_using(self) -> None:
        """Start no more JVMs from image and archive, but hold both: earlier JVMs may have yet to map them."""
        self._outdated += filter(None, (self._image, self._archive))
        self._image = self._archive = None
        self._stop_using_junit()

    def _stop_using_junit(self) -> None:
        self._outdated += (artifact for each in self._junit for artifact in each.artifacts)
        self._junit = []

    def release(self) -> None:
        """Stop holding image and archives; no JVM may still run from them."""
        self.jars.close()
        if self._for_compiler:
            self._for_compiler.release()
            self._for_compiler = None
        self._let_go()

    def _let_go(self) -> None:
        """Stop holding the programs' image and archive; no program's JVM may still run from them."""
        self._stop_using()
        for artifact in self._outdated:
            artifact.release()
        self._outdated.clear()
