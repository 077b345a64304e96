"""A release of 0.6.0 is upgraded, scales its peers, and returns. Each test continues the one before."""

from __future__ import annotations

import json
import subprocess
from urllib.request import urlopen

import pytest

from cluster.client import Retry
from cluster.local.processes import wait_until
from tests.kubernetes.chart import CHART, READY_S, VALUES, await_rollout, connect
from tests.kubernetes.components import call, get, kubectl, succeeds
from tests.kubernetes.images import derive_image
from tests.kubernetes.load import await_results, running_programs, submit
from tests.support.releases import RELEASES, source_of

NAME = "sized"
NODES = f"--selector=app.kubernetes.io/instance={NAME}"

pytestmark = pytest.mark.usefixtures("release")


def install_0_6_0():
    chart = source_of(RELEASES["0.6.0"]) / "charts/javacluster"
    call("helm", "install", NAME, chart, VALUES, "--set=image.tag=0.6.0,peers.replicas=1")
    await_rollout(NAME)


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
    image = kubernetes.work / "0.6.0.tar"
    source = source_of(RELEASES["0.6.0"])
    derive_image(kubernetes.cache / "images/javacluster.tar", source, "localhost/javacluster:0.6.0", image)
    kubernetes.import_image(image)
    try:
        install_0_6_0()
        yield
    finally:
        print(kubectl("get", "pods", "--output=wide"))
        for name in (*list_pods(), f"job/{NAME}-setup", f"job/{NAME}-voters"):
            subprocess.run(
                ["kubectl", "logs", name, "--all-containers", "--prefix", "--tail=40"], check=False
            )
        call("helm", "uninstall", NAME)


def test_a_change_is_refused_while_0_6_0_runs():
    containers = list_containers()
    with pytest.raises(AssertionError, match="pre-upgrade"):
        upgrade(3)
    assert "with peers.replicas=1 first" in kubectl("logs", f"job/{NAME}-setup")
    assert list_containers() == containers


def test_an_upgrade_that_keeps_the_number_keeps_the_jobs_and_does_not_stamp_the_voters():
    accepted = [submit(connect(NAME), 0)]
    upgrade(1)
    await_rollout(NAME)
    await_results(connect(NAME), [*accepted, submit(connect(NAME), 0)])
    assert_peers([1])
    record = kubectl("exec", f"{NAME}-peer-0", "--", "cat", "/var/lib/javacluster/state/record.json")
    assert "voter_list" not in json.loads(record)["record"]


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


def test_a_rollback_to_0_6_0_is_refused_and_the_documented_return_keeps_the_jobs():
    accepted = [submit(connect(NAME), 0)]
    with pytest.raises(AssertionError, match=f"{NAME}-setup"):
        call("helm", "rollback", NAME, "1")
    assert "1 (scaled)" in kubectl("logs", f"job/{NAME}-setup")

    kubectl("scale", f"statefulset/{NAME}-peer", "--replicas=0")
    kubectl("wait", "pod", f"{NODES},app.kubernetes.io/component=peer", "--for=delete", "--timeout=5m")
    node = {"name": "node", "command": ["sh", "-c", "javacluster init --voters && sleep 150"], "args": []}
    patch = {"spec": {"replicas": 1, "template": {"spec": {"containers": [node]}}}}
    kubectl("patch", f"statefulset/{NAME}-peer", f"--patch={json.dumps(patch)}")
    logs = ("kubectl", "logs", f"{NAME}-peer-0")
    assert wait_until(lambda: succeeds(*logs) and "accepts the peers" in call(*logs), READY_S, 2)
    call("helm", "uninstall", NAME)
    kubectl("wait", "pod", NODES, "--for=delete", "--timeout=5m")
    kubectl("patch", f"secret/{NAME}-authority", '--patch={"stringData": {"peers": "1"}}')
    install_0_6_0()
    await_results(connect(NAME), [*accepted, submit(connect(NAME), 0)])
