"""Files of the host that a JDK needs outside of its home: shared libraries, locales, configuration.

Distributions keep parts of a JDK elsewhere and leave links: to whole directories (`conf` and `lib/security`
lead to `/etc/java/...` on Fedora and Red Hat Enterprise Linux), to single files (in `/etc/java-17-openjdk` on
Debian), and to data of other packages (`cacerts`, `tzdb.dat`). The sandbox shows what the links lead to, at
the path that they name, and nothing else.

The functions raise EnvironmentFault if the JDK's shared libraries can't be listed.
"""

from __future__ import annotations

import os
import re
import shutil
from contextlib import suppress
from pathlib import Path

from cluster.errors import EnvironmentFault
from cluster.java.jdk.commands import ask

_FONT_MANAGER = "lib/libfontmanager.so"
_FONTCONFIG = "libfontconfig.so.1"
_LIBRARIES = (
    "lib/server/libjvm.so",
    "lib/libjava.so",
    "lib/libnet.so",
    "lib/libnio.so",
    "lib/libzip.so",
    "lib/libjimage.so",
    "lib/libawt.so",
    "lib/libawt_headless.so",
    "lib/libjavajpeg.so",
    "lib/liblcms.so",
    "lib/libmlib_image.so",
    _FONT_MANAGER,
)
_LIST_LIBRARIES = {"LD_TRACE_LOADED_OBJECTS": "1"}
"""With this variable, the dynamic loader lists a program's libraries instead of running it."""
_NOT_FOUND = re.compile(r"(\S+) => not found")
_LOCALES = (Path("/usr/lib/locale/C.utf8"), Path("/usr/lib/locale/C.UTF-8"))
_LOADED_LATE = ("libdl.so.2", "libpthread.so.0", "librt.so.1", _FONTCONFIG)
"""Libraries that others open by name; they lie beside libc."""
_FONT_SETTINGS = (Path("/etc/fonts"), Path("/usr/share/fontconfig"))
_FONTS = Path("/usr/share/fonts")
_FONT_FAMILIES = ("dejavu", "liberation")
"""Families of fonts that are shown, so that programs can write text into pictures. A desktop's fonts may take
gigabytes, and programs would look different on each host."""
_FONT_FILES = ("DejaVu", "Liberation", "Carlito", "Symbola", "NotoEmoji", "wqy-microhei")
"""Prefixes of the files that are shown of any other directory. The last three have emoji and CJK."""
_WANTED_FONTS = {"Liberation": ("Liberation",), "a monochrome emoji font": ("Symbola", "NotoEmoji")}
_UNUSED = frozenset({"src.zip", "libatk-wrapper.so"})
"""Links to what no program here needs: the JDK's sources, and the connection to a desktop's screen reader."""
_STORES = (Path("/nix/store"), Path("/gnu/store"))
"""Directories of NixOS and Guix with a directory for each package."""
_OF_JAVA = re.compile(r"java|jdk|jre", re.IGNORECASE)
_OWN_CONFIGURATION = re.compile(r"java-|jdk|openjdk")
_INCLUDED = re.compile(r"^\s*include\s+(/\S+)", re.MULTILINE)
_POLICY_WANTED = re.compile(r"^\s*security\.useSystemPropertiesFile\s*=\s*true", re.MULTILINE)
_POLICY = Path("/etc/crypto-policies/back-ends/java.config")
"""The host's rules for cryptography, which the JDKs of Red Hat read where their configuration says so."""


def view_of(home: Path) -> tuple[Path, ...]:
    """Return the files and directories outside of `home` that the JDK needs, each at its path in the sandbox.

    `home` has no symbolic links.
    """
    found = _libraries(home) | linked(home) | _included(home / "conf" / "security") | fonts(_FONTS)
    return tuple(sorted(path for path in found if found.isdisjoint(path.parents)))


def list_missing_for_text(home: Path) -> list[str]:
    """Return the libraries and fonts that a JDK's sandbox lacks for drawing text."""
    libraries = {path.name: path for path in _libraries(home)}
    missing = [] if _FONTCONFIG in libraries else [_FONTCONFIG]
    if not (home / _FONT_MANAGER).exists():
        missing.append(str(home / _FONT_MANAGER))
    elif loader := next((path for name, path in libraries.items() if name.startswith("ld-")), None):
        command = [str(loader), "--library-path", str(home / "lib" / "server"), str(home / _FONT_MANAGER)]
        missing += dict.fromkeys(_NOT_FOUND.findall(ask(command, _LIST_LIBRARIES)))
    if not fonts(_FONTS).difference(_FONT_SETTINGS):
        missing.append("the DejaVu fonts")
    return missing


def _libraries(home: Path) -> set[Path]:
    """Return the JDK's shared libraries, as the dynamic loader itself lists them, and the host's locales."""
    java = str(home / "bin" / "java")
    said = ask([java], _LIST_LIBRARIES)
    loader = next((word for word in said.split() if word.startswith("/") and "/ld-" in word), "")
    if not loader:
        raise EnvironmentFault(
            f"can't find the shared libraries of {java}: install a JDK for this host's processor"
        )
    for library in _LIBRARIES:
        if (home / library).exists():
            # The loader stops at a library that it does not find; libjvm is loaded before the others.
            own = ["--library-path", str(home / "lib" / "server")]
            said += ask([loader, *own, "--list", str(home / library)])
    if prlimit := shutil.which("prlimit"):  # prlimit starts the JVM inside the sandbox
        said += ask([loader, "--list", prlimit])
    # A JDK that brings libraries of its own names them from its home on: `.../bin/../lib/../../libz.so.1`.
    found = {Path(os.path.normpath(word)) for word in said.split() if word.startswith("/")}
    system = {path for path in found if not path.resolve().is_relative_to(home) and path.exists()}
    for directory in {path.parent for path in system}:
        for late in filter(Path.exists, map(directory.joinpath, _LOADED_LATE)):
            needed = ask([loader, "--list", str(late)]).split()
            system |= {late, *(Path(word) for word in needed if word.startswith("/"))}
    return system | {path for path in _LOCALES if path.is_dir()}


def fonts(directory: Path) -> set[Path]:
    """Return the paths of the fonts that programs see, and of the settings that choose among them."""
    found = {path for path in _FONT_SETTINGS if path.is_dir()}
    for family in _FONT_FAMILIES:  # in a directory of its own, or in one for the format of its files
        found |= {path for pattern in (f"{family}*", f"*/{family}*") for path in directory.glob(pattern)}
    found = {path for path in found if path.is_dir()}
    # Arch and SUSE keep the files of all families in one directory.
    return found | {path for path in _list_font_files(directory) if found.isdisjoint(path.parents)}


def list_missing_fonts() -> list[str]:
    """Return the fonts without which windows work, but have text of another width, or boxes."""
    names = [path.name for path in _list_font_files(_FONTS)]
    return [
        font
        for font, prefixes in _WANTED_FONTS.items()
        if not any(name.startswith(prefixes) for name in names)
    ]


def _list_font_files(directory: Path) -> list[Path]:
    paths = directory.rglob("*.[ot]t[fc]")
    return [path for path in paths if path.name.startswith(_FONT_FILES) and path.is_file()]


def linked(home: Path) -> set[Path]:
    """Return what links in the JDK's configuration and libraries lead to, outside of its home.

    What a link leads to may contain further links, which are followed, too. A directory is shown only if its
    path shows that it is Java's or one package's: a link to all fonts of the host, for instance, is not
    followed.
    """
    found: set[Path] = set()
    waiting = [home / "conf", home / "lib"]
    while waiting:
        path = waiting.pop()
        if path.is_symlink():
            target = Path(os.path.normpath(path.parent / path.readlink()))
            if target.is_relative_to(home) or path.name in _UNUSED or not target.exists():
                continue
            path = _configuration(target)
            if path in found or not (path.is_file() or _may_be_shown(path)):
                continue
            found.add(path)
        if path.is_dir():
            with suppress(OSError):  # its JVMs can't read what this node can't
                waiting += path.iterdir()
    return found


def _configuration(target: Path) -> Path:
    """Return the directory below `/etc` that belongs to this JDK alone, if the target is in it.

    Debian's JDK links to thirty files there, each of which would be a mount of its own.
    """
    below = target.parts[2:]
    own = target.is_relative_to("/etc") and len(below) > 1 and _OWN_CONFIGURATION.match(below[0])
    return Path(*target.parts[:3]) if own else target


def _may_be_shown(directory: Path) -> bool:
    if any(directory.is_relative_to(store) and directory != store for store in _STORES):
        return True
    return any(map(_OF_JAVA.search, directory.parts[-3:]))


def _included(security: Path) -> set[Path]:
    """Return files of the host that the JDK's security configuration reads without a link to them."""
    found = set()
    for path in security.rglob("*"):
        if path.suffix in {".security", ".properties"}:
            with suppress(OSError):  # its JVMs can't read what this node can't
                text = path.read_text(encoding="utf-8", errors="replace")
                found |= {Path(os.path.normpath(name)) for name in _INCLUDED.findall(text)}
                if _POLICY_WANTED.search(text):
                    found.add(_POLICY)
    return {path for path in found if path.is_file()}
