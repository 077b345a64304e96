"""Explains why a TLS handshake refused a certificate, and what the operator can do."""

from __future__ import annotations

from OpenSSL import SSL, crypto

from cluster.api.certificates import RENEWAL

REISSUE = (
    "both nodes need valid certificates of the same authority: run "
    "`javacluster init --authority DIRECTORY --config FILE` with the cluster's authority and the node's "
    "node.yml (on hosts that Ansible installed, `site.yml --limit NAME`), then restart it"
)
RENEW = f"if the clocks are right, {RENEWAL}"
CORRECT_CLOCK = "correct the clocks of both hosts"

_EXPIRED_ALERT = 45
_OTHER_ALERTS = {
    42: "damaged, or not valid yet",
    43: "unsupported",
    46: "not acceptable",
    48: "unknown authority",
    51: "wrong signature",
}
"""The alerts about certificates, by their numbers in TLS."""

_ALERT_MASK = 0xFF
"""OpenSSL reports an alert's level in the higher byte."""


class RefusalObserver:
    """Observes a handshake, because OpenSSL's own error has no cause. It decides nothing.

    Attributes:
        reason, remedy: empty unless one end has refused the other's certificate.
    """

    def __init__(self, peer: str) -> None:
        """`peer` names the other end."""
        self._peer = peer
        self.reason = ""
        self.remedy = ""

    def observe(self, connection: SSL.Connection) -> None:
        """Call this before the handshake begins."""
        connection.set_verify(connection.get_verify_mode(), self._on_verified)
        connection.set_info_callback(self._on_event)

    def _on_verified(
        self, _connection: SSL.Connection, certificate: crypto.X509, error: int, depth: int, is_valid: int
    ) -> bool:
        if is_valid:
            return True
        subject = "the authority's certificate" if depth else f"the certificate of {self._peer}"
        if error == SSL.X509VerificationCodes.ERR_CERT_HAS_EXPIRED:
            end = certificate.to_cryptography().not_valid_after_utc
            self.reason = f"{subject} expired on {end:%Y-%m-%d}"
            self.remedy = RENEW
        elif error == SSL.X509VerificationCodes.ERR_CERT_NOT_YET_VALID:
            beginning = certificate.to_cryptography().not_valid_before_utc
            self.reason = f"{subject} is not valid before {beginning:%Y-%m-%d %H:%M} UTC"
            self.remedy = CORRECT_CLOCK
        else:
            self.reason = f"certificate verify failed: this node refuses the certificate of {self._peer}"
            self.remedy = REISSUE
        return False

    def _on_event(self, _connection: SSL.Connection, event: int, value: int) -> None:
        if event != SSL.SSL_CB_READ_ALERT:
            return
        alert = value & _ALERT_MASK
        refusal = f"{self._peer} refuses this node's certificate"
        if alert == _EXPIRED_ALERT:
            self.reason = f"{refusal} (it or the authority's has expired)"
            self.remedy = RENEW
        elif alert in _OTHER_ALERTS:
            self.reason = f"{refusal} ({_OTHER_ALERTS[alert]})"
            self.remedy = REISSUE
