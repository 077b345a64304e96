"""Builds the jar that waiting JVMs open as a warm-up step.

A JVM indexes every entry of a jar when it opens it. Interpreted, that takes longer than a small program; once
the JIT has compiled it, a fraction of that. The warm-up uses no request's jar, so it reveals none.
"""

from __future__ import annotations

import io
import struct
import zipfile

_CLASS = "javacluster/warmup/Empty"
"""The class that `Warmup.java` loads."""
_ENTRIES = 3000
"""Above the number of calls after which the JIT compiles a method."""


def build_warmup_jar() -> bytes:
    """Return a jar with a manifest, one class and many empty entries."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as jar:
        jar.writestr("META-INF/MANIFEST.MF", "Manifest-Version: 1.0\r\n\r\n")
        jar.writestr(f"{_CLASS}.class", _build_class())
        for number in range(_ENTRIES):
            jar.writestr(zipfile.ZipInfo(f"javacluster/warmup/entries/of/usual/length/{number}"), "")
    return packed.getvalue()


def _build_class() -> bytes:
    """Return the class file of an empty public class (JVMS 4.1)."""
    constants = b""
    for index, name in ((1, _CLASS.encode()), (3, b"java/lang/Object")):
        constants += struct.pack(">BH", 1, len(name)) + name + struct.pack(">BH", 7, index)
    return struct.pack(">IHHH", 0xCAFEBABE, 0, 61, 5) + constants + struct.pack(">7H", 0x21, 2, 4, 0, 0, 0, 0)
