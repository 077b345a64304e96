"""Programs of the host that this node starts, and the command that installs a missing package."""

from __future__ import annotations

import platform
import shutil
from collections.abc import Iterable, Mapping, Set
from functools import cache

from cluster.errors import EnvironmentFault

_INSTALLERS = {
    "debian": "apt-get install",
    "ubuntu": "apt-get install",
    "fedora": "dnf install",
    "rhel": "dnf install",
    "suse": "zypper install",
    "opensuse": "zypper install",
    "arch": "pacman -S",
}
"""By the names that distributions have for themselves and their relatives in `/etc/os-release`."""
_LIBSECCOMP2 = ("debian", "ubuntu", "suse", "opensuse")
"""Those whose package of libseccomp has the library's version in its name."""


@cache
def found(program: str, package: str) -> str:
    """Return the path of a program on the host.

    Raises:
        EnvironmentFault: the program is not installed; the text names the package that has it.
    """
    path = shutil.which(program)
    if path is None:
        raise EnvironmentFault(f"{program} not found: {how_to_install(package)}")
    return path


def how_to_install(package: str) -> str:
    """Return the command that installs a package here, or the advice to install it."""
    names = distributions(this_release())
    if package == "libseccomp" and not names.isdisjoint(_LIBSECCOMP2):
        package = "libseccomp2"
    return (
        f"{installer(names)} {package}" if installer(names) else f"install {package} from your distribution"
    )


def install_command(packages: Iterable[str]) -> str:
    """Return the command that installs packages by Debian's names for them; empty on other distributions."""
    names = distributions(this_release())
    return "" if names.isdisjoint({"debian", "ubuntu"}) else f"{installer(names)} {' '.join(packages)}"


def this_release() -> Mapping[str, str]:
    """Return the variables of this host's `/etc/os-release`; none if there is no such file."""
    try:
        return platform.freedesktop_os_release()
    except OSError:
        return {}


def distributions(release: Mapping[str, str]) -> Set[str]:
    """Return the names of a distribution and of its relatives, its own first."""
    return dict.fromkeys([release.get("ID", ""), *release.get("ID_LIKE", "").split()]).keys()


def installer(names: Iterable[str]) -> str:
    """Return the command that installs packages on the first known of these; empty if none is known."""
    return next((_INSTALLERS[name] for name in names if name in _INSTALLERS), "")
