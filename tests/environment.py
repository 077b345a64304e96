"""The environment of all test processes: nothing in it leads to the user's cluster, cache or proxy."""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from pathlib import Path

from cluster.java.jdk.cache_directories import find_user_cache

CACHE_NAME = "javacluster-tests"

_SETTING = re.compile(
    r"JAVACLUSTER_(?!RUN_).*"  # scripts/runs.sh finds the processes of a run by the excepted variables
    r"|JAVA_TOOL_OPTIONS|_JAVA_OPTIONS|JDK_JAVAC?_OPTIONS|CLASSPATH|MAVEN_ARGS"
    r"|NO_COLOR|FORCE_COLOR|COLUMNS|LINES"
)
"""Variables that change what the product, the JDK or Maven do or print."""


def select_proxies(environment: Mapping[str, str]) -> dict[str, str]:
    return {name: value for name, value in environment.items() if name.lower().endswith("_proxy")}


_USER_PROXIES = select_proxies(os.environ)


def list_download_variables() -> dict[str, str]:
    """Return the user's proxies, for a command that installs packages. They do not apply to loopback."""
    direct = _USER_PROXIES.get("no_proxy") or _USER_PROXIES.get("NO_PROXY", "")
    if direct != "*":
        direct = f"127.0.0.1,localhost,{direct}".rstrip(",")
    return _USER_PROXIES | {"no_proxy": direct, "NO_PROXY": direct}


def find_test_cache() -> Path:
    """Return the tests' `XDG_CACHE_HOME`. It outlasts a run, so that each JDK is prepared only once."""
    base = find_user_cache().parents[1]
    return base if base.name == CACHE_NAME else base / CACHE_NAME


def isolate(empty_folder: Path, *, downloads: bool) -> None:
    """Change the environment of this process, and so of all that it starts.

    Args:
        empty_folder: where a command without `--directory` looks for a cluster.
        downloads: whether the tests install packages, for which they need the user's proxies.
    """
    for name in [*filter(_SETTING.fullmatch, os.environ), *select_proxies(os.environ)]:
        del os.environ[name]
    if downloads:
        os.environ.update(list_download_variables())
    cache = find_test_cache()
    cache.mkdir(parents=True, exist_ok=True)
    cache.chmod(0o755)  # a node of root uses a cache only if its programs can enter it
    os.environ["XDG_CACHE_HOME"] = str(cache)
    os.environ["JAVACLUSTER_BACKUPS"] = "off"  # `up` would write them to the home directory
    os.environ["JAVACLUSTER_DIRECTORY"] = str(empty_folder)
