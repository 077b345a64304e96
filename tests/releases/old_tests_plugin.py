"""A plugin for the pytest that runs a release's tests: it lends them a cluster, and reports their failures.

It is copied into the release's tree, so `tests` is the release's package.
"""

import contextlib
import itertools
import json
import os
import signal
import sys
from pathlib import Path

import pytest

from cluster.client.exercises import Exercises
from cluster.teaching.scoring.published.version import decode_version
from tests.integration import live

PLAN = json.loads(os.environ["OLD_TESTS"])
start_cluster = live.live_cluster
publish = Exercises.publish


@contextlib.contextmanager
def lend_cluster(directory, peers=3, gateways=1, **settings):
    """Yield the shared cluster, unless the test needs other nodes or settings, such as tokens or TLS."""
    if (peers, gateways) == (3, 1) and {key.replace("__", ".") for key in settings} <= set(PLAN["settings"]):
        cluster = live.Live(Path(PLAN["directory"]), peers, PLAN["settings"])
        cluster.base_port, cluster.http_port = PLAN["base_port"], PLAN["base_port"] + 1
        yield cluster
    else:
        # Today's Java settings share one prepared JDK between all clusters.
        java = {key: value for key, value in PLAN["settings"].items() if key.startswith("java.")}
        with start_cluster(directory, peers, gateways, **java, **settings) as cluster:
            yield cluster


def publish_stored(exercises, name, version, rules=None, **options):
    """Let today's client publish a version that a test has built from the release's internal classes."""
    stored = sys.modules[type(version).__module__].encode_version(version)
    return publish(exercises, name, decode_version(stored), rules, **options)


Exercises.publish = publish_stored
signal.signal(signal.SIGINT, signal.default_int_handler)  # background jobs ignore it, and tests press Ctrl-C
live.live_cluster = lend_cluster
live.free_base_port = itertools.cycle(PLAN["free_ports"]).__next__


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item, call):
    """Record each line of a failure's message, as one test may check a whole table of requests."""
    report = yield
    failures = []
    if report.failed:
        lines = (
            [line.strip() for line in str(call.excinfo.value).splitlines() if line.strip()]
            if call.excinfo
            else []
        )
        message = list(itertools.takewhile(lambda line: not line.startswith("assert "), lines))
        failures = message or lines[:1] or ["failed"]
        if failures == ["assert False"]:  # only the following lines have the values
            failures = [" ".join(lines)]
    row = {"test": item.nodeid, "passed": report.passed and call.when == "call", "failures": failures}
    with open(PLAN["report"], "a") as file:
        print(json.dumps(row), file=file)
    return report
