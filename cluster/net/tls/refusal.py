"""Explains why a channel to the leader could not be opened, and what the operator can do."""

from __future__ import annotations

from cluster.ids import NodeId

VERIFICATION = "certificate verify failed"
"""Part of OpenSSL's error if this node refuses a certificate."""

ALERT = "alert"
"""Part of OpenSSL's error if the other node refuses the connection."""

REMEDY = (
    "both nodes need valid certificates of the same authority: run `javacluster init --authority DIRECTORY` "
    "with the cluster's authority (on hosts that Ansible installed, `site.yml --limit NAME`), then restart it"
)


def explain_dial_error(to: NodeId, reason: str) -> str:
    """Return one line about a failed attempt to reach node `to`; Twisted or OpenSSL gave the reason."""
    if VERIFICATION in reason:
        return f"this node refuses the certificate of node {to}; {REMEDY}"
    if ALERT in reason:
        return f"node {to} refuses this node's certificate ({_extract_last_error(reason)}); {REMEDY}"
    if "certificate" in reason:
        return f"this node refuses node {to}: {reason}; {REMEDY}"
    return f"node {to}: {reason}"


def _extract_last_error(reason: str) -> str:
    """Return the last text of OpenSSL's list, such as `[('SSL routines', '', 'tlsv1 alert unknown ca')]`."""
    return reason.strip("[]()'\" ").rpartition("'")[2]
