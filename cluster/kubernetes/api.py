"""The requests to the Kubernetes API, as the pod's service account."""

from __future__ import annotations

from collections.abc import Mapping
from http import HTTPStatus
from pathlib import Path
from typing import Any

import msgspec
import urllib3

from cluster.errors import EnvironmentFault
from cluster.net.disk.atomic_write import read_file

ACCOUNT = Path("/var/run/secrets/kubernetes.io/serviceaccount")
_TIMEOUT_S = 30.0


class Secret(msgspec.Struct, frozen=True):
    """A Secret. `metadata` has the resource version, so that a concurrent change fails a write."""

    metadata: dict[str, Any]
    data: dict[str, bytes] = msgspec.field(default_factory=dict)


class KubernetesApi:
    """The Secrets and StatefulSets of the pod's namespace."""

    def __init__(self, environment: Mapping[str, str]) -> None:
        advice = "this command runs in the setup Job of the Helm chart"
        namespace = read_file(ACCOUNT / "namespace", "service account", advice).decode()
        token = read_file(ACCOUNT / "token", "service account's token", advice).decode()
        self._path = f"/api/v1/namespaces/{namespace}/secrets"
        self._statefulsets = f"/apis/apps/v1/namespaces/{namespace}/statefulsets"
        self._pool = urllib3.HTTPSConnectionPool(
            environment["KUBERNETES_SERVICE_HOST"],
            int(environment["KUBERNETES_SERVICE_PORT"]),
            ca_certs=str(ACCOUNT / "ca.crt"),
            headers={"Authorization": f"Bearer {token}", "Content-Type": "application/json"},
            timeout=_TIMEOUT_S,
            retries=urllib3.Retry(5, backoff_factor=1),
        )

    def read(self, name: str) -> Secret | None:
        """Return a Secret; None if it does not exist."""
        found = self._send("GET", f"{self._path}/{name}", f"Secret {name}")
        return None if found is None else msgspec.json.decode(found, type=Secret)

    def write(self, secret: Secret) -> None:
        """Replace a Secret that was read, or create a new one."""
        name = secret.metadata["name"]
        exists = "resourceVersion" in secret.metadata
        method, path = ("PUT", f"{self._path}/{name}") if exists else ("POST", self._path)
        self._send(method, path, f"Secret {name}", msgspec.json.encode(secret))

    def read_statefulset_labels(self, name: str) -> dict[str, str]:
        """Return the labels of a StatefulSet; none if it does not exist."""
        found = self._send("GET", f"{self._statefulsets}/{name}", f"StatefulSet {name}")
        return {} if found is None else dict(msgspec.json.decode(found)["metadata"].get("labels", {}))

    def _send(self, method: str, path: str, subject: str, body: bytes | None = None) -> bytes | None:
        """Return the response's body; None if a GET finds nothing."""
        try:
            response = self._pool.request(method, path, body=body)
        except urllib3.exceptions.HTTPError as error:
            raise EnvironmentFault(f"the Kubernetes API is unreachable: {error}") from error
        if method == "GET" and response.status == HTTPStatus.NOT_FOUND:
            return None
        if response.status not in {HTTPStatus.OK, HTTPStatus.CREATED}:
            text = response.data[:500].decode(errors="replace")
            raise EnvironmentFault(f"{subject}: the Kubernetes API responded {response.status}: {text}")
        return response.data
