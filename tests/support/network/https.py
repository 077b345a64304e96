"""A private CA with an intermediate one, which issues HTTPS certificates for `localhost`."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from cryptography.x509.oid import NameOID


def _sign(name, issuer, extension, days=90, key=None):
    key = key or ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    issuer_name, issuer_key = (issuer[0].subject, issuer[1]) if issuer else (subject, key)
    ends = datetime.now(UTC) + timedelta(days=days)
    builder = x509.CertificateBuilder(
        issuer_name, subject, key.public_key(), x509.random_serial_number(), ends - timedelta(days=100), ends
    )
    return builder.add_extension(extension, critical=False).sign(issuer_key, hashes.SHA256()), key


class Authority:
    """Writes `ca_file` into a folder, and with `issue` also `certificate_file` and `key_file`."""

    def __init__(self, folder: Path) -> None:
        is_ca = x509.BasicConstraints(ca=True, path_length=None)
        root = _sign(f"root of {folder.name}"[:64], None, is_ca)
        self._intermediate = _sign("intermediate", root, is_ca)
        self.ca_file = folder / "ca.pem"
        self.certificate_file = folder / "fullchain.pem"
        self.key_file = folder / "privkey.pem"
        self.ca_file.write_bytes(root[0].public_bytes(Encoding.PEM))

    def issue(self, days: int = 90, key=None) -> x509.Certificate:
        """Replace the certificate and its key."""
        names = x509.SubjectAlternativeName([x509.DNSName("localhost")])
        leaf, key = _sign("localhost", self._intermediate, names, days, key)
        chain = (each.public_bytes(Encoding.PEM) for each in (leaf, self._intermediate[0]))
        self.certificate_file.write_bytes(b"".join(chain))
        self.key_file.touch(0o600)
        self.key_file.write_bytes(key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
        return leaf
