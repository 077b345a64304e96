"""A pending job runs as it would have in the release that accepted it."""

import subprocess
import sys

import pytest

from cluster.core.jobs.gateway.inventory import Inventory
from cluster.gateway.store.records import unpack_spec
from cluster.wire.jobs import Sharing
from tests.support.releases import LAST, RELEASES, source_of

pytestmark = pytest.mark.exhaustive

WRITES_SPEC = """import sys; from {} import records
from cluster.wire.jobs import Options, Program, Source, UnitTests
program = Program((Source("", "x"),), options=Options({}), unit_tests=UnitTests({}))
sys.stdout.buffer.write(getattr(records, "pack_spec", records.pack)(records.JobSpec(program)))"""


def store_with(release, options="", tests=""):
    package = "cluster.gateway.jobs.storage" if release in {"0.3.0", "0.4.0"} else "cluster.gateway.store"
    command = [sys.executable, "-c", WRITES_SPEC.format(package, options, tests)]
    return subprocess.run(command, cwd=source_of(RELEASES[release]), capture_output=True, check=True).stdout


@pytest.mark.parametrize(
    ("release", "options", "assertions", "sharing"),
    [
        ("0.3.0", "", False, Sharing.OFF),
        ("0.3.0", "assertions=True", True, Sharing.OFF),
        ("0.4.0", "", True, Sharing.AUTO),
        ("0.4.0", "assertions_off=True", False, Sharing.AUTO),
        (LAST, "", True, Sharing.AUTO),
    ],
)
def test_a_stored_job_runs_with_the_defaults_of_its_release(release, options, assertions, sharing):
    program = Inventory().resolve(unpack_spec(store_with(release, options)).program)
    assert (program.options.assertions, program.sharing) == (assertions, sharing)


@pytest.mark.parametrize("release", ["0.4.0", "0.10.0", LAST])
def test_a_stored_job_keeps_its_protection(release):
    assert unpack_spec(store_with(release, tests="protected=True")).program.unit_tests.protected
