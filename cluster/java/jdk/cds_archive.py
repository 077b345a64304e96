"""The class-data-sharing (CDS) archive: the classes that a waiting JVM loads, ready to be mapped.

The archive is made at the first start, by running the warm-up and the training program once, and is checked
at every start. A JVM that refuses the archive still works: it reads its classes one by one, as without one.
"""

from __future__ import annotations

import os
import subprocess
import zipfile
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path, PurePath

import attrs

from cluster.java.jdk.artifact_cache import building, clear_unfinished, is_intact, publish
from cluster.java.jdk.commands import run_part
from cluster.java.jdk.compilation import TRAINING
from cluster.java.jdk.find import Jdk
from cluster.java.jdk.harness import LAUNCHER, LIBRARIES, classes_of
from cluster.java.jdk.training import MAIN_CLASS, SHAPES
from cluster.java.vm.flags import archive_flags
from cluster.java.vm.loop_checks import LOOPS_ORDER
from cluster.java.vm.output import make_marker
from cluster.java.vm.protocol import NONCE_BYTES, WARM_ORDER, encode_task
from cluster.limits import MIB
from cluster.wire.jobs import Options

STEPS = 4
"""Number of warm-up steps; must equal the number of steps in `Warmup.java`."""
_KIND = "archive"
_CLASS_LIST = "names"
MAKE_S = 60.0
"""How long each of the commands that make the archive may take before the archive is given up."""


@attrs.frozen
class Training:
    """A run of the launcher whose classes are archived.

    Attributes:
        flags: further flags of its JVM.
        orders: its standard input.
        dump_flags: further flags of the JVM that writes the archive.
        class_list: further lines for the list of classes.
    """

    flags: tuple[str, ...]
    orders: bytes
    dump_flags: tuple[str, ...] = ()
    class_list: str = ""


@attrs.frozen
class Plan:
    """An archive to make. It also has the classes that the training run loads from the `jars`."""

    path: Path
    jars: tuple[str, ...] = ()


Trainer = Callable[[Path], Training | None]
"""Prepares a training run in an empty work directory; returns None if it can't."""


def prepare(java: Sequence[str], archive: Path, jdk: Jdk) -> bool:
    """Make the archive if there is none that works; return whether there is one now.

    Blocks for some two seconds at a first start. The caller must hold the directory's lock. An archive that
    does not work is replaced by one that does, or left as it is: other nodes may start JVMs with it, and the
    failure here may only be due to a momentary lack of memory.

    Args:
        java: a command that starts the JVM as the sandbox does, without the main class: an archive records
            the paths from which its classes were loaded.
        jdk: has compiled the training program, whose run shows which classes are needed.
    """
    return bool(ensure(java, [Plan(archive)], partial(_train, jdk)))


def ensure(java: Sequence[str], plans: Sequence[Plan], trainer: Trainer, kind: str = _KIND) -> list[Plan]:
    """Like `prepare`, for several archives in one directory; return those that work.

    They share one training run, which has the jars of the first. A dump skips the classes that its own jars
    lack. `kind` names the work directory: those of one kind are made under the same lock.
    """
    java = (*java, *archive_flags())
    directory = plans[0].path.parent
    working: list[Plan] = []
    with suppress(OSError):
        clear_unfinished(directory, kind)
        working += (plan for plan in plans if is_intact(plan.path) and _works(java, plan.path, plan.jars))
        if missing := [plan for plan in plans if plan not in working]:
            with building(directory, kind) as work:
                training = trainer(work)
                if training is not None and _record(java, training, plans[0].jars, work):
                    working += (plan for plan in missing if _dump(java, plan, training, work))
    return [plan for plan in plans if plan in working]


def _works(java: Sequence[str], archive: Path, jars: Sequence[str]) -> bool:
    """Whether a JVM that must use the archive starts; that JVM ends by itself, as it gets no task."""
    class_path = ("-cp", os.pathsep.join(jars)) if jars else ()
    return succeeds((*java, *class_path, "-Xshare:on", f"-XX:SharedArchiveFile={archive}", LAUNCHER, "here"))


def _train(jdk: Jdk, work: Path) -> Training | None:
    compiled = training_classes(jdk, work.parent)
    library = _library(compiled, work / "libraries")
    task = encode_task(
        bytes(2 * NONCE_BYTES),
        "run",
        MIB,
        MAIN_CLASS,
        (),
        compiled,
        options=Options(libraries=(library,)),
        marker=make_marker(),
        stdin=b"",
    )
    orders = WARM_ORDER * STEPS + LOOPS_ORDER + task
    return Training((f"-D{LIBRARIES}={work / 'libraries'}",), orders) if compiled else None


def _record(java: Sequence[str], training: Training, jars: Sequence[str], work: Path) -> bool:
    """Have the JVM list the classes that the training run loads; return whether the run succeeds."""
    classes = work / "app"
    names = work / _CLASS_LIST
    classes.mkdir()
    record = ("-Xshare:off", f"-XX:DumpLoadedClassList={names}")
    launcher = ("-cp", os.pathsep.join((*jars, str(classes))), LAUNCHER, "here")
    if not succeeds((*java, *training.flags, *record, *launcher), training.orders):
        return False
    names.write_bytes(names.read_bytes() + os.fsencode(training.class_list))
    return True


def _dump(java: Sequence[str], plan: Plan, training: Training, work: Path) -> bool:
    empty = work / "empty"
    names = work / _CLASS_LIST
    fresh = work / plan.path.name
    empty.mkdir(exist_ok=True)
    dump = ("-Xshare:dump", f"-XX:SharedClassListFile={names}", f"-XX:SharedArchiveFile={fresh}")
    if not succeeds((*java, *training.dump_flags, *dump, "-cp", os.pathsep.join(plan.jars) or str(empty))):
        return False
    if not _works(java, fresh, plan.jars):
        return False
    publish(fresh, plan.path)
    return True


def _library(classes: dict[str, bytes], directory: Path) -> str:
    """Move a class of the training program to a library, so that a jar is read; return the library's name."""
    name = "training"
    (directory / name).mkdir(parents=True)
    with zipfile.ZipFile(directory / name / "shapes.jar", "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\nMulti-Release: true\r\n\r\n")
        jar.writestr(f"{SHAPES}.class", classes.pop(SHAPES, b""))
    return name


def training_classes(jdk: Jdk, directory: Path) -> dict[str, bytes]:
    """Return the classes of the training program by name; none if it did not compile."""
    return {PurePath(path).stem: data for path, data in classes_of(jdk, directory, TRAINING).items()}


def succeeds(argv: Sequence[str], given: bytes = b"") -> bool:
    """Return whether `run_part` succeeds in `MAKE_S`."""
    try:
        run_part(argv, MAKE_S, given)
    except (OSError, subprocess.SubprocessError):
        return False
    return True
