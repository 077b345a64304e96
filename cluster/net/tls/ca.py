"""Makes the cluster's authority, node certificates and datagram key, or keeps valid ones (X1, X2)."""

from __future__ import annotations

import secrets
from datetime import datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from cluster.errors import EnvironmentFault
from cluster.ids import NodeId, Role
from cluster.net.clock import utc
from cluster.net.disk.atomic_write import (
    PUBLIC_MODE,
    SECRET_MODE,
    make_directory,
    read_file,
    read_secret,
    replace_file,
)
from cluster.net.tls.identity import Identity, load_keyring, read_identity
from cluster.wire.keyring import KEY_BYTES, Keyring

AUTHORITY_KEY = "authority.key"
AUTHORITY = "authority.pem"
NODE_KEY = "node.key"
NODE = "node.pem"

AUTHORITY_LIFETIME = timedelta(days=36500)
NODE_LIFETIME = timedelta(days=731)
BACKDATED = timedelta(days=1)
"""Certificates are valid from this long before now, so that a node whose clock is behind can use them."""
RENEW_BEFORE = timedelta(days=450)
"""A certificate that expires sooner is issued again. So with one run a year, `status` never has to warn."""


def create_authority(directory: Path, cluster: str, *, at: datetime | None = None) -> None:
    """Make `authority.key` and `authority.pem`; an existing pair of this cluster is kept.

    A certificate that expires soon is issued again with the same key and name, so that nodes with the old and
    the new one accept each other.

    Raises:
        EnvironmentFault: another cluster's authority is there, or the directory can't be written.
    """
    at = at or utc()
    make_directory(directory)
    if (directory / AUTHORITY).exists():
        _renew_authority(directory, cluster, at)
        return
    key = ec.generate_private_key(ec.SECP256R1())
    name = _build_authority_name(cluster)
    certificate = (
        _start_certificate(name, name, key.public_key(), at, AUTHORITY_LIFETIME)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(_build_key_usage(signs_certificates=True), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(key, hashes.SHA256())
    )
    _write(directory / AUTHORITY_KEY, _encode_key(key), SECRET_MODE)
    _write(directory / AUTHORITY, _encode_certificate(certificate), PUBLIC_MODE)


def _renew_authority(directory: Path, cluster: str, at: datetime) -> None:
    key, old = _load_authority(directory, cluster)
    if _lasts(old, at, RENEW_BEFORE):
        return
    # The new certificate begins no later than the old one, in case this host's clock is far ahead.
    issued_at = min(at, old.not_valid_before_utc + BACKDATED)
    lifetime = at - issued_at + AUTHORITY_LIFETIME
    builder = _start_certificate(old.subject, old.subject, key.public_key(), issued_at, lifetime)
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, extension.critical)
    renewed = builder.sign(key, hashes.SHA256())
    _write(directory / AUTHORITY, _encode_certificate(renewed), PUBLIC_MODE)


def issue(
    authority_directory: Path,
    cluster: str,
    node: NodeId,
    role: Role,
    directory: Path,
    *,
    at: datetime | None = None,
) -> None:
    """Make `node.key`, `node.pem` and a copy of `authority.pem`; an existing valid pair is kept.

    A certificate of another authority, node or role, or one that expires soon, is replaced, with a new key.

    Raises:
        EnvironmentFault: there is no such authority, or the directory can't be written.
    """
    at = at or utc()
    key, authority = _load_authority(authority_directory, cluster)
    make_directory(directory)
    identity = Identity(cluster, role, node)
    if not _has_valid_pair(directory, identity, authority, at):
        node_key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{role.value} {node}")])
        purposes = [ExtendedKeyUsageOID.SERVER_AUTH, ExtendedKeyUsageOID.CLIENT_AUTH]
        certificate = (
            _start_certificate(name, authority.subject, node_key.public_key(), at, NODE_LIFETIME)
            .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
            .add_extension(_build_key_usage(signs_certificates=False), critical=True)
            .add_extension(x509.ExtendedKeyUsage(purposes), critical=False)
            .add_extension(
                x509.SubjectAlternativeName([x509.UniformResourceIdentifier(identity.to_uri())]),
                critical=True,
            )
            .add_extension(
                x509.AuthorityKeyIdentifier.from_issuer_public_key(key.public_key()), critical=False
            )
            .sign(key, hashes.SHA256())
        )
        # The key comes first: a crash between the two leaves a pair that does not fit and is made again.
        _write(directory / NODE_KEY, _encode_key(node_key), SECRET_MODE)
        _write(directory / NODE, _encode_certificate(certificate), PUBLIC_MODE)
    copy = directory / AUTHORITY
    if not copy.exists() or copy.read_bytes() != _encode_certificate(authority):
        _write(copy, _encode_certificate(authority), PUBLIC_MODE)


def is_foreign(directory: Path, authority_directory: Path) -> bool:
    """Whether a node's files are from another authority than that in `authority_directory`."""
    trusted = directory / AUTHORITY
    if not (authority_directory / AUTHORITY_KEY).exists():
        return trusted.exists() or (directory / NODE).exists()
    given = authority_directory / AUTHORITY
    return trusted.exists() and given.exists() and not _have_same_key(trusted, given)


def _have_same_key(first: Path, second: Path) -> bool:
    try:
        keys = [x509.load_pem_x509_certificate(path.read_bytes()).public_key() for path in (first, second)]
    except ValueError:
        return False
    return keys[0] == keys[1]


def is_valid(directory: Path, identity: Identity) -> bool:
    """Whether a node's directory has a key and a certificate that its copy of the authority has issued."""
    try:
        authority = x509.load_pem_x509_certificate((directory / AUTHORITY).read_bytes())
    except (OSError, ValueError):
        return False
    return _has_valid_pair(directory, identity, authority, utc(), remaining_min=timedelta())


def create_key_file(path: Path) -> None:
    """Make a datagram key file of one new key; an existing valid one is kept.

    Raises:
        EnvironmentFault, ConfigError: the existing file is not valid, or a new one can't be written.
    """
    make_directory(path.parent)
    if path.exists():
        load_keyring(path)
        return
    _write(path, Keyring({1: secrets.token_bytes(KEY_BYTES)}).to_text().encode(), SECRET_MODE)


def _load_authority(directory: Path, cluster: str) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    path = directory / AUTHORITY
    try:
        authority = x509.load_pem_x509_certificate(read_file(path, "authority's certificate"))
        advice = f"restore it, or remove {AUTHORITY} and issue every node's certificate again"
        secret = read_secret(directory / AUTHORITY_KEY, "authority's private key", advice)
        key = serialization.load_pem_private_key(secret, None)
    except (ValueError, TypeError) as error:
        raise EnvironmentFault(
            f"{directory}: the authority's files are damaged; restore them, or remove both and issue every "
            f"node's certificate again"
        ) from error
    if authority.subject != _build_authority_name(cluster):
        raise EnvironmentFault(
            f"{path}: another cluster's authority, not that of {cluster}; use another directory"
        )
    if not isinstance(key, ec.EllipticCurvePrivateKey) or key.public_key() != authority.public_key():
        raise EnvironmentFault(
            f"{directory}: {AUTHORITY_KEY} does not belong to {AUTHORITY}; restore the pair"
        )
    return key, authority


def _has_valid_pair(
    directory: Path,
    identity: Identity,
    authority: x509.Certificate,
    at: datetime,
    remaining_min: timedelta = RENEW_BEFORE,
) -> bool:
    """Whether the node's key and certificate match, and stay valid for longer than `remaining_min`."""
    try:
        certificate = x509.load_pem_x509_certificate((directory / NODE).read_bytes())
        key = serialization.load_pem_private_key((directory / NODE_KEY).read_bytes(), None)
        certificate.verify_directly_issued_by(authority)
        found_identity = read_identity(certificate)
    except Exception:  # whatever is wrong with the existing files, they are replaced
        return False
    return (
        found_identity == identity
        and key.public_key() == certificate.public_key()
        and _lasts(certificate, at, remaining_min)
    )


def _lasts(certificate: x509.Certificate, at: datetime, remaining_min: timedelta) -> bool:
    return certificate.not_valid_before_utc <= at < certificate.not_valid_after_utc - remaining_min


def _build_authority_name(cluster: str) -> x509.Name:
    return x509.Name(
        [
            x509.NameAttribute(NameOID.ORGANIZATION_NAME, "javacluster"),
            x509.NameAttribute(NameOID.COMMON_NAME, cluster),
        ]
    )


def _start_certificate(
    subject: x509.Name,
    issuer: x509.Name,
    public_key: ec.EllipticCurvePublicKey,
    at: datetime,
    lifetime: timedelta,
) -> x509.CertificateBuilder:
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(public_key)
        .serial_number(x509.random_serial_number())
        .not_valid_before(at - BACKDATED)
        .not_valid_after(at + lifetime)
    )


def _build_key_usage(*, signs_certificates: bool) -> x509.KeyUsage:
    return x509.KeyUsage(
        digital_signature=not signs_certificates,
        content_commitment=False,
        key_encipherment=False,
        data_encipherment=False,
        key_agreement=False,
        key_cert_sign=signs_certificates,
        crl_sign=signs_certificates,
        encipher_only=False,
        decipher_only=False,
    )


def _encode_certificate(certificate: x509.Certificate) -> bytes:
    return certificate.public_bytes(serialization.Encoding.PEM)


def _encode_key(key: ec.EllipticCurvePrivateKey) -> bytes:
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )


def _write(path: Path, data: bytes, mode: int) -> None:
    try:
        replace_file(path, data, mode)
    except OSError as error:
        raise EnvironmentFault(f"{path}: can't be written: {error.strerror}") from error
