"""Gives an embedded cluster the certificates of one that release 0.8.0 made long ago."""

import shutil
from datetime import timedelta

import pytest

from cluster.config import load
from cluster.net.clock import utc
from cluster.net.tls import ca

AUTHORITY_LIFETIME = timedelta(days=3653)


def age_certificates(cluster, *, authority_days, node_days):
    """Replace them by ones that end in these numbers of days."""
    authority = cluster.directory / "authority"
    shutil.rmtree(authority)
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(ca, "AUTHORITY_LIFETIME", AUTHORITY_LIFETIME)
        ca.create_authority(authority, "local", at=utc() + timedelta(authority_days) - AUTHORITY_LIFETIME)
    issued_at = utc() + timedelta(node_days) - ca.NODE_LIFETIME
    for node in cluster.layout.ids():
        role = load(cluster.config_file(node)).me.role
        ca.issue(authority, "local", node, role, cluster.node_directory(node), at=issued_at)
