"""Directories that look like JDKs."""


def make_jdk(home, version, release=""):
    """Create the files by which a JDK is recognized; its `javac` only prints the version."""
    for name in ("bin/java", "bin/javac", "lib/modules"):
        (home / name).parent.mkdir(parents=True, exist_ok=True)
        (home / name).write_text(f"#!/bin/sh\necho javac {version}\n")
        (home / name).chmod(0o755)
    (home / "release").write_text(f'JAVA_VERSION="{version}"\n{release}')
    return home
