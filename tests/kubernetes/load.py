"""Submits stored jobs continuously, and checks that each accepted one has its own result."""

from __future__ import annotations

import itertools
import threading
from contextlib import contextmanager

from cluster.client import Client, LimitsAsked, Retry, new_key

PATIENT = Retry(tries=40)
LIMITS = LimitsAsked(wall_s=30, cpu_s=10, compile_s=30)

_numbers = itertools.count()


def submit(client: Client, sleep_s: float):
    """Return the id of a new job, and the output that it must have."""
    number = next(_numbers)
    body = f"Thread.sleep({int(sleep_s * 1000)}); System.out.print({number});"
    source = f"public class Main {{ public static void main(String[] a) throws Exception {{ {body} }} }}"
    return client.submit(source, key=new_key(), limits=LIMITS).job, str(number)


def await_results(client: Client, accepted):
    results = [client.result(job) for job, _ in accepted]
    assert [(each.verdict, each.runs[0].stdout) for each in results] == [("ok", out) for _, out in accepted]
    return results


@contextmanager
def under_load(connect, interval_s=1.0):
    """Submit a job at each interval until the block ends; then no job may be refused or lost."""
    accepted, errors, stop = [], [], threading.Event()

    def submit_jobs():
        client = connect()
        while not stop.wait(interval_s):
            try:
                accepted.append(submit(client, sleep_s=0.5))
            except Exception as error:
                errors.append(error)

    thread = threading.Thread(target=submit_jobs)
    thread.start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
    assert accepted
    assert errors == []
    await_results(connect(), accepted)
    print(f"{len(accepted)} jobs were accepted, and each has its result")
