"""Finds the version of an installed jar."""

from __future__ import annotations

import contextlib
import glob
import re
import zipfile
import zlib
from pathlib import Path

_VERSION = r"\d{1,9}(?:\.\d{1,9}){1,4}(?:[.-][\w.-]{1,14})?"
_POM = re.compile(r"META-INF/maven/[^/]+/([^/]+)/pom\.properties")
_IN_POM = re.compile(rf"^version=({_VERSION})\s*$", re.MULTILINE | re.ASCII)
_IN_MANIFEST = re.compile(rf"^Implementation-Version: ({_VERSION})\s*$", re.MULTILINE | re.ASCII)
_IN_NAME = re.compile(rf"-({_VERSION})\.jar$", re.ASCII)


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
