"""The workers of `up` know of each other's runs."""

import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

from cluster.client import Client
from cluster.java.execution.host_counts import Count, HostCounts
from tests.support.waiting import eventually


def test_the_workers_of_up_show_their_runs_to_each_other(three_peers):
    client = Client(f"http://127.0.0.1:{three_peers.http_port}")
    main = "public static void main(String[] a) throws Exception { Thread.sleep(2000); }"
    with closing(HostCounts(three_peers.directory, row=0)) as counts, ThreadPoolExecutor() as pool:
        results = [pool.submit(client.run, f"class A {{ {main} }} // {uuid.uuid4()}") for _ in range(2)]
        eventually(lambda: counts.sum_others(Count.RUNS) >= 2, "both runs are counted")
        assert [result.result().verdict for result in results] == ["ok", "ok"]
        eventually(lambda: counts.sum_others(Count.RUNS) == 0, "no run is counted")
