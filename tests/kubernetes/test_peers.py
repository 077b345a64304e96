"""An old release is upgraded with a stop, and scales its peers. Each test continues the one before."""

from __future__ import annotations

import json
import subprocess
from urllib.request import urlopen

import pytest

from cluster.client import Retry
from cluster.local.processes import wait_until
from tests.kubernetes.chart import CHART, READY_S, ROLES, VALUES, await_rollout, connect
from tests.kubernetes.components import call, get, kubectl, succeeds
from tests.kubernetes.images import derive_image
from tests.kubernetes.load import await_results, running_programs, submit
from tests.support.releases import RELEASES, TOO_OLD, source_of

NAME = "sized"
NODES = f"--selector=app.kubernetes.io/instance={NAME}"

pytestmark = pytest.mark.usefixtures("release")


def upgrade(peers, *options):
    call("helm", "upgrade", NAME, *CHART, f"--set=peers.replicas={peers}", f"--timeout={READY_S}s", *options)


def list_pods():
    return {pod["metadata"]["name"]: pod for pod in get("pods", NODES)["items"]}


def list_containers():
    return {name: pod["status"]["containerStatuses"][0]["containerID"] for name, pod in list_pods().items()}


def fetch_view(pod):
    with urlopen(f"http://{pod['status']['podIP']}:8888/v1/cluster", timeout=30) as response:
        return json.load(response)


def assert_peers(ids):
    for pod in list_pods().values():
        view = fetch_view(pod)
        assert view["voters"]["ids"] == ids
        assert view["voters"]["peers"] == ids


def without_retries():
    return running_programs(connect(NAME, retry=Retry(tries=1)))


@pytest.fixture(scope="module")
def release(kubernetes):
    image = kubernetes.work / "old.tar"
    source = source_of(RELEASES[TOO_OLD])
    derive_image(kubernetes.cache / "images/javacluster.tar", source, "localhost/javacluster:old", image)
    kubernetes.import_image(image)
    try:
        call("helm", "install", NAME, source / CHART[0], VALUES, "--set=image.tag=old,peers.replicas=1")
        await_rollout(NAME)
        yield
    finally:
        print(kubectl("get", "pods", "--output=wide"))
        for name in (*list_pods(), f"job/{NAME}-setup", f"job/{NAME}-voters"):
            subprocess.run(
                ["kubectl", "logs", name, "--all-containers", "--prefix", "--tail=40"], check=False
            )
        call("helm", "uninstall", NAME)


def test_a_rolling_upgrade_is_refused_before_any_change():
    containers = list_containers()
    with pytest.raises(AssertionError, match="pre-upgrade"):
        upgrade(1)
    assert "kubectl delete statefulset" in kubectl("logs", f"job/{NAME}-setup")
    assert list_containers() == containers


def test_an_upgrade_after_a_stop_keeps_the_jobs_and_does_not_stamp_the_voters():
    accepted = [submit(connect(NAME), 0)]
    kubectl("delete", "statefulset", *(f"{NAME}-{role}" for role in ROLES), "--cascade=foreground")
    assert not list_pods()
    upgrade(1)
    await_rollout(NAME)
    await_results(connect(NAME), [*accepted, submit(connect(NAME), 0)])
    assert_peers([1])
    record = kubectl("exec", f"{NAME}-peer-0", "--", "cat", "/var/lib/javacluster/state/record.json")
    assert not json.loads(record)["record"].get("voter_list")


def test_an_interrupted_growth_is_completed_without_a_failed_request_or_a_restart():
    containers = list_containers()
    with without_retries():
        command = ["helm", "upgrade", NAME, *CHART, "--set=peers.replicas=3", f"--timeout={READY_S}s"]
        with subprocess.Popen(command) as helm:
            is_created = wait_until(lambda: succeeds("kubectl", "get", f"job/{NAME}-voters"), READY_S, 1)
            helm.terminate()
        assert is_created
        assert helm.returncode != 0
        kubectl("delete", "job", f"{NAME}-voters", "--cascade=foreground")
        assert fetch_view(list_pods()[f"{NAME}-peer-0"])["voters"]["ids"] == [1]
        upgrade(3)
        await_rollout(NAME)
    assert_peers([1, 2, 3])
    assert list_containers().items() > containers.items()


def test_shrinking_removes_the_leader_without_a_failed_request_or_a_restart():
    with without_retries():
        kubectl("delete", "pod", f"{NAME}-peer-0")
        assert wait_until(lambda: f"{NAME}-peer-0" in list_pods(), READY_S, 1)
        await_rollout(NAME)
        assert connect(NAME).cluster().leader in {2, 3}
        containers = list_containers()
        upgrade(1)
    assert wait_until(lambda: len(list_pods()) == 3, READY_S, 1)
    assert_peers([1])
    assert list_containers().items() < containers.items()
