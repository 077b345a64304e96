"""`check-config` checks the files that a `node.yml` names."""

from __future__ import annotations

from pathlib import Path

import yaml

from cluster.local.cluster import Layout, LocalCluster
from tests.support.clients.cli import invoke


def test_check_config_reports_missing_files(tmp_path: Path) -> None:
    cluster = LocalCluster(tmp_path / "c")
    cluster.make(Layout(peers=3))
    peer, gateway = cluster.config_file(1), cluster.config_file(0)
    assert invoke("check-config", str(peer)).output == f"{peer}: ok\n"
    (cluster.directory / "cluster.key").unlink()
    (gateway.parent / "node.key").unlink()
    compat = {"callback_allow": ["example.org"], "callback_key_file": "callback.key"}
    stores = {"tokens_file": "none.yml", "jobs_store_file": "database"}
    for file, section, missing in (
        (
            peer,
            {"java": {"home": "/none", "libraries": {"shop": ["shop.jar"]}}},
            "java.home java.libraries.shop",
        ),
        (
            gateway,
            {"gateway": {**stores, "compat": compat}},
            "tls gateway.tokens_file gateway.compat.callback_key_file gateway.jobs_store_file",
        ),
    ):
        file.write_text(yaml.safe_dump(yaml.safe_load(file.read_text()) | section))
        ran = invoke("check-config", str(file))
        told = [line.split(": ")[2] for line in ran.stderr.splitlines()]
        assert told == ["$.key_file", *(f"$.{name}" for name in missing.split())]
        assert (ran.exit_code, "ok" in ran.stdout) == (0, False)
