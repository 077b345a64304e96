"""Reads and renews the certificates of an embedded cluster's nodes."""

from __future__ import annotations

from pathlib import Path

from cryptography import x509

from cluster.config import load
from cluster.errors import ConfigError, EnvironmentFault
from cluster.ids import NodeId
from cluster.net.clock import utc
from cluster.net.tls import ca

Validity = tuple[float, float]
"""The Unix times between which both a node's certificate and its copy of the authority's are valid."""

RESTARTS_S = 3600.0
"""How long certificates must still be valid for their nodes to restart one after the other."""


def read_validity(file: Path) -> Validity | None:
    """Return the validity for a `node.yml`; None if a file is unusable, which the node itself reports."""
    try:
        tls = load(file).tls
        texts = [Path(name).read_bytes() for name in (tls.authority, tls.certificate)]
        chain = [x509.load_pem_x509_certificate(text) for text in texts]
    except (ConfigError, OSError, ValueError):
        return None
    beginning = max(certificate.not_valid_before_utc for certificate in chain)
    end = min(certificate.not_valid_after_utc for certificate in chain)
    return beginning.timestamp(), end.timestamp()


def needs_renewal(validity: Validity) -> bool:
    return not _lasts(validity, ca.RENEW_BEFORE.total_seconds())


def allows_rolling_restart(validity: Validity) -> bool:
    """Whether a restarted node can still connect to one that runs with these certificates."""
    return _lasts(validity, RESTARTS_S)


def renew(file: Path, authority: Path) -> None:
    """Issue those certificates of a node and of the authority again that end soon.

    Raises:
        EnvironmentFault: this authority did not issue them, is damaged, or a file can't be written.
    """
    config = load(file)
    directory = Path(config.tls.certificate).parent
    if not (authority / ca.AUTHORITY).exists() or ca.is_foreign(directory, authority):
        raise EnvironmentFault(
            f"its authority is not in {authority}: put it there, or run "
            "`javacluster init --config FILE --authority DIRECTORY` with each node's node.yml"
        )
    ca.create_authority(authority, config.cluster)
    ca.issue(authority, config.cluster, NodeId(config.node), config.me.role, directory)


def _lasts(validity: Validity, seconds: float) -> bool:
    beginning, end = validity
    return beginning <= utc().timestamp() < end - seconds
