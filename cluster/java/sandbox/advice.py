"""Advice for a host or a container that forbids the sandbox."""

from __future__ import annotations

import os
from pathlib import Path

from cluster.java.host.packages import wrap_as_root
from cluster.java.sandbox import apparmor

_CONTAINER_FILES = (Path("/.dockerenv"), Path("/run/.containerenv"))
_CONTAINER_VARIABLES = ("container", "KUBERNETES_SERVICE_HOST")
_SYSCTL = (
    "sysctl -e kernel.unprivileged_userns_clone=1 user.max_user_namespaces=10000"  # -e: few have the first
)
_WITHOUT_SANDBOX = (
    "For trusted programs only, `javacluster up --set sandbox.mode=none` turns the sandbox off "
    "(sandbox.mode: none in node.yml)"
)


def is_container() -> bool:
    """Return whether this process runs in a container, which can't change the kernel's settings."""
    return any(map(Path.exists, _CONTAINER_FILES)) or any(map(os.environ.get, _CONTAINER_VARIABLES))


def explain_permission() -> str:
    """Return how to permit the sandbox here, and how to do without it."""
    if is_container():
        on_host = ""
        if apparmor.is_restricted():
            on_host = ", and load the AppArmor profile for bubblewrap on its host"
        return (
            "If this container forbids the sandbox, start it with `--security-opt "
            "seccomp=containers/seccomp.json --security-opt apparmor=unconfined` (without a checkout: "
            f"seccomp=unconfined), as compose.yml and .devcontainer do{on_host}. {_WITHOUT_SANDBOX}"
        )
    script = apparmor.build_exemption() if apparmor.is_restricted() else _SYSCTL
    effect = f" {apparmor.EFFECT}." if apparmor.is_restricted() else ""
    return (
        f"If this host forbids the sandbox, this permits it: `{wrap_as_root(script)}`.{effect} "
        f"{_WITHOUT_SANDBOX}"
    )
