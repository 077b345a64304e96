"""The peers' records after a change of the voters, as releases since 0.7.0 write them."""

import tempfile
from pathlib import Path

from tests.releases.differential.release import start_release

VOTERS = (1, 2, 4)


def locate_record(version, peer):
    return Path(__file__).with_name(f"{version}-record-{peer}.json")


def record_voters(version):
    """Let a release replace peer 3 by peer 4, and save the voters' records."""
    with tempfile.TemporaryDirectory() as work:
        directory = Path(work, "c")
        with start_release(version, directory, peers=3) as release:
            command = ["voters", "set", ",".join(map(str, VOTERS)), f"--directory={directory}"]
            done = release.run_python("-m", "cluster.cli", *command)
            assert done.returncode == 0, done.stderr.decode()
        for peer in VOTERS:
            record = directory / f"node-{peer}/state/record.json"
            locate_record(version, peer).write_bytes(record.read_bytes())
