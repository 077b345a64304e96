"""The command that installs a JDK on this Linux distribution."""

from __future__ import annotations

from collections.abc import Mapping

from cluster.java.host.packages import distributions, installer, this_release

_NO_MUSL = (
    "JDKs for the C library musl (Alpine Linux) are not supported: "
    "use a distribution with glibc, such as Debian, which may also run in a container"
)
_PACKAGES = {
    "amzn": "java-21-amazon-corretto-devel",
    "ol": "java-21-openjdk-devel",
    "rhel": "java-21-openjdk-devel",
    "fedora": "java-latest-openjdk-devel",
    "suse": "java-21-openjdk-devel",
    "arch": "jdk-openjdk",
    "debian": "openjdk-21-jdk-headless",
    "ubuntu": "openjdk-21-jdk-headless",
}
"""The package of each distribution, by the names that os-release(5) gives in `ID` and `ID_LIKE`."""
_ONLY_17 = "openjdk-17-jdk-headless"


def install_advice(release: Mapping[str, str] | None = None) -> str:
    """Return what to do where no JDK is usable: mostly, the command that installs one.

    Args:
        release: the variables of `/etc/os-release`; None: this host's.
    """
    release = this_release() if release is None else release
    names = distributions(release)
    if "alpine" in names:
        return _NO_MUSL
    package = next((_PACKAGES[name] for name in names if name in _PACKAGES), "")
    if "bookworm" in release.values():  # Debian 12, and distributions made from it
        package = _ONLY_17
    command = f"{installer(names)} {package}" if package else "install one from your distribution"
    return f"{command} (or set java.home to a JDK's directory)"
