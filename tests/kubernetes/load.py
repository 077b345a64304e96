"""Sends programs continuously, and checks that each one gets its own result."""

from __future__ import annotations

import itertools
import threading
from contextlib import contextmanager

from cluster.client import Client, LimitsAsked, Retry, new_key

PATIENT = Retry(tries=40)
LIMITS = LimitsAsked(wall_s=30, cpu_s=10, compile_s=30)

_numbers = itertools.count()


def create_program(sleep_s: float):
    """Return a new program, and the output that it must have."""
    number = next(_numbers)
    body = f"Thread.sleep({int(sleep_s * 1000)}); System.out.print({number});"
    source = f"public class Main {{ public static void main(String[] a) throws Exception {{ {body} }} }}"
    return source, str(number)


def submit(client: Client, sleep_s: float):
    """Return the id of a new job, and the output that it must have."""
    source, output = create_program(sleep_s)
    return client.submit(source, key=new_key(), limits=LIMITS).job, output


def await_results(client: Client, accepted):
    results = [client.result(job) for job, _ in accepted]
    assert [(each.verdict, each.runs[0].stdout) for each in results] == [("ok", out) for _, out in accepted]
    return results


@contextmanager
def _repeating(send, interval_s):
    """Yield the list of the responses of `send`, which must not fail until the block ends."""
    responses, errors, stop = [], [], threading.Event()

    def repeat():
        while not stop.wait(interval_s):
            try:
                responses.append(send())
            except Exception as error:
                errors.append(error)

    thread = threading.Thread(target=repeat)
    thread.start()
    try:
        yield responses
    finally:
        stop.set()
        thread.join()
    assert errors == []
    assert responses


@contextmanager
def under_load(connect, interval_s=1.0):
    """Submit a job at each interval until the block ends; then no job may be refused or lost."""
    client = connect()
    with _repeating(lambda: submit(client, sleep_s=0.5), interval_s) as accepted:
        yield
    await_results(connect(), accepted)
    print(f"{len(accepted)} jobs were accepted, and each has its result")


@contextmanager
def running_programs(client: Client):
    """Keep one synchronous request open until the block ends; each must get its program's output."""

    def run():
        source, output = create_program(sleep_s=4)
        result = client.run(source, limits=LIMITS)
        assert (result.verdict, result.runs[0].stdout) == ("ok", output)

    with _repeating(run, interval_s=0.05) as responses:
        yield
    print(f"{len(responses)} requests got their results")
