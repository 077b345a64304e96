"""Uses the controller's keys in memory, because their files may be encrypted with ansible-vault."""

from __future__ import annotations

import secrets
from collections.abc import Callable, Sequence
from datetime import UTC, datetime, timedelta
from typing import Any

from cryptography import x509
from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ec import ECDSA, EllipticCurvePrivateKey
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import Encoding, load_pem_private_key

DAY_S = 86400
KEY_BYTES = 32
KEY_IDS = 255

_HEADER = "# javacluster datagram keys: `ID HEX64` a line; all are accepted, the last line is sent with."


def _next_id(line: str) -> int:
    return int(line.split(maxsplit=1)[0]) % KEY_IDS + 1


def rotate(text: str, step: str) -> str:
    """Return a `cluster.key` after one step of a rotation (X1).

    `accept` adds a new key, `send` moves it to the end, and `drop` keeps only the last one. An interrupted
    rotation can repeat its steps. `replace` appends a key that no host has, also in such a rotation.
    """
    lines = [key for line in text.splitlines() if (key := line.partition("#")[0].strip())]
    if len(lines) > 1 and _next_id(lines[-1]) == int(lines[0].split()[0]):
        by_age = [lines[-1], lines[0]]
    else:
        by_age = lines
    new = f"{_next_id(by_age[-1]) if lines else 1} {secrets.token_hex(KEY_BYTES)}"
    steps = {
        "accept": lines if len(lines) > 1 else [new, *lines],
        "send": by_age,
        "drop": lines[-1:],
        "replace": [*by_age, new],
    }
    return "\n".join([_HEADER, *steps[step], ""])


def is_valid(pem: str, authority: str, names: Sequence[str], days: int, now: datetime) -> bool:
    """Whether the authority has issued the certificate for these names, and it is valid for `days` more.

    Each name begins with `URI:`, `DNS:` or `IP:`.
    """
    try:
        certificate = x509.load_pem_x509_certificate(pem.encode())
        certificate.verify_directly_issued_by(x509.load_pem_x509_certificate(authority.encode()))
        issued = certificate.extensions.get_extension_for_class(x509.SubjectAlternativeName).value
    except (ValueError, InvalidSignature, x509.ExtensionNotFound):
        return False
    has_names = {str(name.value) for name in issued} == {name.partition(":")[2] for name in names}
    return has_names and not ends_within(pem, days, now)


def ends_within(pem: str, days: int, now: datetime) -> bool:
    """Whether the text is a certificate that has expired after `days` more."""
    try:
        certificate = x509.load_pem_x509_certificate(pem.encode())
    except ValueError:
        return False
    return certificate.not_valid_after_utc.timestamp() < now.timestamp() + int(days) * DAY_S


def renew_authority(pem: str, days: int, now: datetime, *, key: str, passphrase: str) -> str:
    """Return the authority's certificate with an end in `days`. What it has issued stays valid."""
    old = x509.load_pem_x509_certificate(pem.encode())
    builder = (
        x509.CertificateBuilder()
        .subject_name(old.subject)
        .issuer_name(old.subject)
        .public_key(old.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(old.not_valid_before_utc)
        .not_valid_after(now.astimezone(UTC) + timedelta(days=int(days)))
    )
    for extension in old.extensions:
        builder = builder.add_extension(extension.value, extension.critical)
    renewed = builder.sign(_load_key(key, passphrase), SHA256())
    return renewed.public_bytes(Encoding.PEM).decode()


def sign_request(header: str, method: str, target: str, *, key: str, passphrase: str) -> str:
    """Return the `Authorization` for a node's `WWW-Authenticate`, as `cluster.api.operators` defines it."""
    challenge = header.split('"')[1]
    private_key = _load_key(key, passphrase)
    message = f"javacluster operator request\n{challenge}\n{method}\n{target}".encode()
    return f"Operator {challenge}.{private_key.sign(message, ECDSA(SHA256())).hex()}"


def _load_key(pem: str, passphrase: str) -> EllipticCurvePrivateKey:
    key = load_pem_private_key(pem.encode(), str(passphrase).encode() or None)
    if not isinstance(key, EllipticCurvePrivateKey):
        raise TypeError("authority.key is not the key of a cluster's authority")
    return key


class FilterModule:
    """Ansible's entry point."""

    def filters(self) -> dict[str, Callable[..., Any]]:
        return {
            "pki_rotate": rotate,
            "pki_is_valid": is_valid,
            "pki_ends_within": ends_within,
            "pki_renew_authority": renew_authority,
            "pki_sign_request": sign_request,
        }
