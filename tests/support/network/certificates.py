"""Certificates for servers of the tests' own."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID


def write_certificate(file: Path, name: str) -> None:
    """Write a certificate for a name or IPv4 address, signed by itself, and its key into one file."""
    key = ec.generate_private_key(ec.SECP256R1())
    subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, name)])
    alternative = x509.IPAddress(ip_address(name)) if name[-1].isdigit() else x509.DNSName(name)
    first, last = datetime(2020, 1, 1, tzinfo=UTC), datetime(2120, 1, 1, tzinfo=UTC)
    certificate = (
        x509.CertificateBuilder(subject, subject, key.public_key(), 1, first, last)
        .add_extension(x509.SubjectAlternativeName([alternative]), critical=False)
        .sign(key, hashes.SHA256())
    )
    pem = serialization.Encoding.PEM
    secret = key.private_bytes(pem, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    file.write_bytes(certificate.public_bytes(pem) + secret)


def set_end(file: Path, authority_key: Path, end: datetime) -> None:
    """Sign a cluster's certificate again, with another end."""
    old = x509.load_pem_x509_certificate(file.read_bytes())
    beginning = min(old.not_valid_before_utc, end - timedelta(days=1))
    builder = x509.CertificateBuilder(
        old.issuer, old.subject, old.public_key(), old.serial_number, extensions=list(old.extensions)
    )
    key = serialization.load_pem_private_key(authority_key.read_bytes(), None)
    new = builder.not_valid_before(beginning).not_valid_after(end).sign(key, hashes.SHA256())
    file.write_bytes(new.public_bytes(serialization.Encoding.PEM))
