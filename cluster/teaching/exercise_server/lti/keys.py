"""The tool's keys. They are in the store, so that all its gateways have the same."""

from __future__ import annotations

import hashlib
import secrets
from collections.abc import Mapping
from typing import cast

import jwt
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import rsa
from jwt.algorithms import RSAAlgorithm

from cluster.config.lti import Platform
from cluster.gateway.jobs.jobs import Jobs
from cluster.gateway.store.engine import Engine
from cluster.gateway.store.lanes import Lane
from cluster.teaching.exercise_server.lti.messages import ALGORITHM, LEEWAY_S
from cluster.teaching.exercise_server.service.teachers import commit_or_refuse
from cluster.teaching.exercise_server.store import exercises, lti

KEY_BITS = 2048


class ToolKey:
    """Signs messages to platforms.

    Attributes:
        secret: signs the state of logins.
        pem, jwk: the public key.
    """

    def __init__(self, private: bytes, secret: bytes) -> None:
        self.secret = secret
        self._key = cast(rsa.RSAPrivateKey, serialization.load_der_private_key(private, None))
        public = self._key.public_key()
        self.pem = public.public_bytes(
            serialization.Encoding.PEM, serialization.PublicFormat.SubjectPublicKeyInfo
        )
        self._id = hashlib.sha256(self.pem).hexdigest()[:32]
        numbers = RSAAlgorithm.to_jwk(public, as_dict=True)
        described = {"kty": "RSA", "kid": self._id, "alg": ALGORITHM, "use": "sig"}
        self.jwk = described | {"n": numbers["n"], "e": numbers["e"]}

    def sign(self, platform: Platform, claims: Mapping[str, object], now: float, valid_s: int) -> str:
        """Return a JWT from the tool."""
        unique = secrets.token_hex(16)
        # Backdated, as platforms refuse a token from their future.
        times = {"iat": int(now) - LEEWAY_S, "exp": int(now) + valid_s}
        common = {"iss": platform.client_id, "sub": platform.client_id, "jti": unique, "nonce": unique}
        return jwt.encode({**common, **times, **claims}, self._key, ALGORITHM, {"kid": self._id})


class KeyLoader:
    """Reads the key when it is first needed; the first gateway that needs one generates it."""

    def __init__(self, jobs: Jobs) -> None:
        self._jobs = jobs
        self._key: ToolKey | None = None

    async def get(self) -> ToolKey:
        """Return the key.

        Raises:
            Unavailable: the store fails.
        """
        if self._key is None:
            stored = await commit_or_refuse(self._jobs, Lane.EXTENSION, _read)
            self._key = self._key or ToolKey(*stored)
        return self._key


def _read(engine: Engine) -> tuple[bytes, bytes]:
    return lti.read_key(engine.execute, _generate), exercises.read_key(engine.execute)


def _generate() -> bytes:
    return rsa.generate_private_key(65537, KEY_BITS).private_bytes(
        serialization.Encoding.DER, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    )
