"""The command that installs a JDK on each distribution."""

from __future__ import annotations

import pytest

from cluster.java.jdk.find import install_advice


@pytest.mark.parametrize(
    ("release", "advice"),
    [
        ({"ID": "debian", "VERSION_CODENAME": "bookworm"}, "apt-get install openjdk-17-jdk-headless"),
        ({"ID": "debian", "VERSION_CODENAME": "trixie"}, "apt-get install openjdk-25-jdk-headless"),
        ({"ID": "linuxmint", "ID_LIKE": "ubuntu debian"}, "apt-get install openjdk-25-jdk-headless"),
        ({"ID": "fedora"}, "dnf install java-25-openjdk-devel"),
        ({"ID": "rocky", "ID_LIKE": "rhel centos fedora"}, "dnf install java-25-openjdk-devel"),
        ({"ID": "sles", "ID_LIKE": "suse", "VERSION_ID": "15.6"}, "zypper install java-21-openjdk-devel"),
        ({"ID": "manjaro", "ID_LIKE": "arch"}, "pacman -S jdk25-openjdk"),
        ({"ID": "alpine"}, "musl"),
        ({}, "from your distribution"),
    ],
)
def test_each_distribution_has_its_own_command(release: dict[str, str], advice: str) -> None:
    assert advice in install_advice(release)
