"""A small directory with the files of a JDK."""

import shutil
import sys
from functools import cache
from pathlib import Path


@cache
def find_installed_home():
    return Path(shutil.which("javac")).resolve().parent.parent


def create_home(home):
    """The time zones and a library are those of the installed JDK."""
    for name in ("lib/tzdb.dat", "lib/libzip.so", "conf/security/java.security", "release"):
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy2(find_installed_home() / name, home / name)
    (home / "bin").mkdir()
    (home / "bin/java").write_text("#!/bin/false\n")
    (home / "lib/modules").write_bytes(0xCAFEDADA.to_bytes(4, sys.byteorder))
    return home


def replace_file(path, content):
    """Replace a file as a package manager does."""
    new = path.with_suffix(".new")
    new.write_bytes(content)
    new.replace(path)
