"""A cluster with two JDKs: a program runs on the one that its client names, whichever interface it uses."""

from __future__ import annotations

import json
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

import pytest

from cluster.client import Client
from cluster.errors import JobError, Unavailable
from cluster.wire.runtimes import feature_release
from tests.integration.live import Live, eventually, live_cluster
from tests.support.engine.further_jdk import PATIENCE_S, further_jdk

pytestmark = pytest.mark.lengthy

SOURCE = """public class V {
    public static void main(String[] a) { System.out.print(Runtime.version().feature()); }
}
"""
JSON = {"Content-Type": "application/json"}


@pytest.fixture(scope="module")
def cluster(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Live]:
    other = further_jdk()
    if other is None:
        pytest.skip("there is only one JDK here")
    interfaces = "[jobe, piston, judge0]"
    place = tmp_path_factory.mktemp("jdks") / "c"
    with live_cluster(
        place, peers=1, java__lazy_homes=f"[{other.home}]", gateway__compat__interfaces=interfaces
    ) as live:
        client = Client(f"http://127.0.0.1:{live.http_port}")
        eventually(lambda: len(client.runtimes().runtimes) == 2, "both JDKs", PATIENCE_S)
        release = feature_release(other.version)
        eventually(lambda: is_prepared(client, release), "the first program of the lazy JDK", PATIENCE_S)
        yield live


def is_prepared(client: Client, release: int) -> bool:
    """On a slow host, preparing the JDK outlasts the deadline of its first program."""
    try:
        return client.run(SOURCE, java=release).runs[0].stdout == str(release)
    except Unavailable as error:
        print(error)
        return False


def test_each_program_runs_on_the_jdk_that_its_client_names(cluster: Live) -> None:
    client = Client(f"http://127.0.0.1:{cluster.http_port}")
    versions = [runtime.version for runtime in client.runtimes().runtimes]
    for version in versions:
        release = feature_release(version)
        result = client.run(SOURCE, java=release)
        assert (result.runs[0].stdout, result.java) == (str(release), version)

        files = [{"content": SOURCE}]
        told = post(cluster, "/api/v2/execute", {"language": "java", "version": version, "files": files})
        assert (told["run"]["stdout"], told["version"]) == (str(release), version)

        spec = {"language_id": f"java{release}", "sourcecode": SOURCE}
        assert post(cluster, "/jobe/index.php/restapi/runs", {"run_spec": spec})["stdout"] == str(release)

        submission = {"language_id": 1000 + release, "source_code": SOURCE}
        told = post(cluster, "/submissions?wait=true&fields=stdout,language", submission)
        assert (told["stdout"], version in told["language"]["name"]) == (str(release), True)
    with pytest.raises(JobError, match=r"no worker has Java 99; available: "):
        client.run(SOURCE, java=99)


def test_programs_that_wait_for_a_jdk_hold_no_slot(tmp_path):
    other = further_jdk()
    if other is None:
        pytest.skip("there is only one JDK here")
    release = feature_release(other.version)
    with live_cluster(tmp_path / "c", peers=1, java__lazy_homes=f"[{other.home}]") as live:
        client = Client(f"http://127.0.0.1:{live.http_port}")
        eventually(lambda: len(client.runtimes().runtimes) == 2, "both JDKs", PATIENCE_S)
        with ThreadPoolExecutor(8) as pool:
            waiting = [pool.submit(client.run, f"{SOURCE}// {number}", java=release) for number in range(8)]
            eventually(lambda: client.runtimes().preparations, "the gateway reports the wait")
            assert post(live, "/v1/run", {"source": SOURCE})["verdict"] == "ok"
            assert not any(each.done() for each in waiting)
            assert [each.result().runs[0].stdout for each in waiting] == [str(release)] * 8


def post(cluster: Live, path: str, value: Any) -> Any:
    answer = cluster.request("POST", path, json.dumps(value).encode(), JSON)
    assert answer.status in {200, 201}, answer.text
    return json.loads(answer.text)
