"""One Kubernetes cluster for all tests of this folder."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from tests.kubernetes.components import Kubernetes


@pytest.fixture(scope="session")
def kubernetes():
    cluster = Kubernetes(Path(os.environ["WORK_OF_KUBERNETES"]), Path(os.environ["KUBERNETES_CACHE"]))
    cluster.start()
    return cluster
