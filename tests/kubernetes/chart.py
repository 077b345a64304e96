"""Waits for a release of the chart, and connects to it."""

from __future__ import annotations

import base64

from cluster.client import Client
from tests.kubernetes.components import get, kubectl
from tests.kubernetes.load import PATIENT

VALUES = "--values=tests/kubernetes/values.yaml"
CHART = ("charts/javacluster", VALUES)
ROLES = ("peer", "worker", "gateway")
READY_S = 900


def await_rollout(release="jc"):
    for role in ROLES:
        kubectl("rollout", "status", f"statefulset/{release}-{role}", f"--timeout={READY_S}s")
    kubectl(
        "wait",
        "pod",
        "--for=condition=Ready",
        f"--selector=app.kubernetes.io/instance={release}",
        "--timeout=10m",
    )


def read_secret(name):
    return {key: base64.b64decode(value) for key, value in get("secret", name)["data"].items()}


def connect(release="jc", scheme="http", **options):
    address = get("service", f"{release}-gateway")["spec"]["clusterIP"]
    options = {"token": read_secret(f"{release}-tokens")["admin"].decode(), "retry": PATIENT} | options
    return Client(f"{scheme}://{address}:8888", **options)
