"""The last release's documented examples and its client work with today's cluster."""

import subprocess
import sys

import pytest

from tests.integration.live import eventually, live_cluster
from tests.releases.documented_examples import run_page, select_pages
from tests.support.releases import LAST, RELEASES, ROOT, source_of

pytestmark = [pytest.mark.lengthy]

CASES = [
    pytest.param(page, old_client, id=f"{page}-{LAST if old_client else 'today'}")
    for old_client in (False, True)
    for page in select_pages(old_client=old_client)
]


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    base = tmp_path_factory.mktemp("releases")
    key = base / "callback.key"
    key.touch(0o600)
    key.write_bytes(b"a key of sixteen bytes at least")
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

    Pages send the same programs, labels and keys, and expect them to be new.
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


@pytest.mark.parametrize(("page", "old_client"), CASES)
def test_documented_examples_print_what_the_release_documented(
    cluster, clear_gateway, page, old_client, tmp_path
):
    # The pages publish exercises of the same name, and their steps end before they delete them.
    publishes = any("publish" in block.text for block, _printed in select_pages(old_client=old_client)[page])
    clear_gateway(old_client, page if publishes else "")
    failures, output = run_page(page, cluster, tmp_path, old_client=old_client)
    assert failures == [], output


def test_example_scripts_print_the_same_with_old_and_new_client(cluster, tmp_path):
    source = source_of(RELEASES[LAST])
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
