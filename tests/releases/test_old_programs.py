"""The examples, tests and clients of earlier releases work with today's cluster."""

import json
import subprocess
import sys

import pytest

from tests.integration.live import eventually, live_cluster
from tests.releases.exceptions import compare_failures
from tests.releases.old_pages import run_page, select_client_pages, select_pages
from tests.releases.old_tests import run_tests
from tests.releases.selection import select_tests
from tests.support.releases import LAST, RELEASES, ROOT, source_of

pytestmark = [pytest.mark.lengthy]

MARKS = {version: [] if version == LAST else [pytest.mark.occasional] for version in RELEASES}
"""A release runs only the programs of the one before it, so its time does not grow with their number."""
VERSIONS = [pytest.param(version, marks=marks) for version, marks in MARKS.items()]

CALLBACK_KEY = b"a key of sixteen bytes at least"
"""The key with which the releases' tests verify callbacks."""


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    base = tmp_path_factory.mktemp("releases")
    key = base / "callback.key"
    key.touch(0o600)
    key.write_bytes(CALLBACK_KEY)
    with live_cluster(
        base / "c",
        gateway__compat__interfaces="[jobe, piston, judge0, sandboxfusion]",
        gateway__compat__callback_allow="[127.0.0.1]",
        gateway__compat__callback_key_file=str(key),
        gateway__mcp="true",
    ) as live:
        yield live


@pytest.fixture(scope="module")
def clear_gateway(cluster):
    """Return a function that empties the gateway's cache and job store when another group of cases begins.

    The releases send the same programs, labels and keys, and expect them to be new.
    """
    groups = []

    def clear(*group):
        if groups and groups[-1] != group:
            assert cluster.command("kill", "0").code == 0
            eventually(lambda: "DOWN" in cluster.status()[0]["state"], "the gateway has ended")
            for file in cluster.directory.glob("node-0/state/jobs.sqlite*"):
                file.unlink()
            cluster.up()
        groups.append(group)

    return clear


def list_cases(select):
    return [
        pytest.param(version, page, marks=MARKS[version]) for version in RELEASES for page in select(version)
    ]


def check(version, cases, failures, output, *, several_jdks=False):
    if differences := compare_failures(version, cases, failures, several_jdks=several_jdks):
        print(output)
        pytest.fail("\n".join(differences), pytrace=False)


@pytest.mark.parametrize(("version", "page"), list_cases(select_pages))
def test_documented_examples_print_what_the_release_documented(
    cluster, clear_gateway, version, page, tmp_path
):
    clear_gateway("pages", version)
    check(version, [page], *run_page(version, page, cluster, tmp_path))


@pytest.mark.parametrize(("version", "page"), list_cases(select_client_pages))
def test_old_client_and_command_work_with_todays_gateway(cluster, clear_gateway, version, page, tmp_path):
    # The pages publish exercises of the same name, and their steps end before they delete them.
    publishes = any("publish" in block.text for block, _printed in select_client_pages(version)[page])
    clear_gateway("clients", version, page if publishes else "")
    check(version, [f"old client: {page}"], *run_page(version, page, cluster, tmp_path, old_client=True))


@pytest.mark.parametrize("version", VERSIONS)
def test_example_scripts_print_the_same_with_old_and_new_client(cluster, version, tmp_path):
    source = source_of(RELEASES[version])
    scripts = sorted(source.glob("examples/*.py"))
    assert scripts
    for script in scripts:
        old, new = (
            subprocess.run(
                [sys.executable, script, f"http://127.0.0.1:{cluster.http_port}"],
                cwd=tmp_path,
                env={"PYTHONPATH": str(package)},
                stdout=subprocess.PIPE,
                timeout=300,
                check=True,
            ).stdout
            for package in (source, ROOT)
        )
        assert old
        assert new == old, script.name


@pytest.mark.parametrize("version", VERSIONS)
def test_black_box_tests_of_the_release_pass(cluster, clear_gateway, version, tmp_path):
    tests = select_tests(version)  # too slow for the collection, which each process repeats
    if not tests:
        pytest.skip("later versions have the same tests")
    clear_gateway("tests", version)
    failures, output = run_tests(source_of(RELEASES[version]), tests, cluster, tmp_path)
    runtimes = json.loads(cluster.request("GET", "/v1/runtimes").text)["runtimes"]
    jdks = {runtime["version"].partition(".")[0] for runtime in runtimes}
    check(version, [test.rpartition("/")[2] for test in tests], failures, output, several_jdks=len(jdks) > 1)
