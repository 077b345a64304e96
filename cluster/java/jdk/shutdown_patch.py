"""Patches the JDK's class `Shutdown`, through which all Java code ends a JVM, for `HaltReport.java`."""

from __future__ import annotations

from cluster.java.compile.bytecode import DUP, CannotInsert, Hook, Member, insert_hooks
from cluster.java.compile.classfile import run_steps

SHUTDOWN_CLASS = "java/lang/Shutdown.class"

_SHUTDOWN = b"java/lang/Shutdown"
_REPORT = b"javacluster/internal/HaltReport"
_HOOKS = {
    Member(_SHUTDOWN, b"runHooks:()V"): Hook(Member(_REPORT, b"beforeHooks:()V")),
    Member(_SHUTDOWN, b"halt0:(I)V"): Hook(Member(_REPORT, b"beforeHalt:(I)V"), DUP),
}


def patch_shutdown(class_file: bytes) -> bytes:
    """Return the class file with both hooks.

    Raises:
        CannotInsert: the class lacks one of the calls. With half of the patch, an exit would pass for a kill.
    """
    missing = set(_HOOKS)

    def choose_hook(member: Member) -> Hook | None:
        missing.discard(member)
        return _HOOKS.get(member)

    patched = run_steps(insert_hooks(class_file, choose_hook))
    if missing:
        raise CannotInsert("this JDK shuts down in another way")
    return patched
