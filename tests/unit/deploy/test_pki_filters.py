"""The role `pki` stops a controller whose secrets are not the cluster's, and lets outdated hosts catch up."""

from __future__ import annotations

import hashlib
import runpy
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from cryptography import x509
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.hashes import SHA256

from cluster.api.operators import SCHEME, build_message, format_challenge
from cluster.wire.keyring import Keyring

PLUGINS = Path(__file__).resolve().parents[3] / "roles" / "pki" / "filter_plugins"
FILTERS = {
    name: function
    for file in PLUGINS.glob("*.py")
    for name, function in runpy.run_path(str(file))["FilterModule"]().filters().items()
}
rotate = FILTERS["pki_rotate"]

NOW = datetime(2026, 1, 1, tzinfo=UTC)
PASSPHRASE = "of the authority"
IDENTITY = "javacluster://course/peer/1"
BARE = {"authority": "", "key_ids": [], "key_digests": [], "config": ""}


class Authority:
    def __init__(self):
        self.key = ec.generate_private_key(ec.SECP256R1())
        self.pem = self.issue()
        self.key_pem = self.key.private_bytes(
            serialization.Encoding.PEM,
            serialization.PrivateFormat.PKCS8,
            serialization.BestAvailableEncryption(PASSPHRASE.encode()),
        ).decode()

    def issue(self, days=100):
        name = x509.Name.from_rfc4514_string("CN=course")
        builder = x509.CertificateBuilder(name, name, self.key.public_key(), 1, NOW, NOW + timedelta(days))
        names = x509.SubjectAlternativeName([x509.UniformResourceIdentifier(IDENTITY)])
        certificate = builder.add_extension(names, critical=True).sign(self.key, SHA256())
        return certificate.public_bytes(serialization.Encoding.PEM).decode()


OURS = Authority()
OTHER = Authority()
FIRST = rotate("", "replace")
ACCEPTED = rotate(FIRST, "accept")
SENT = rotate(ACCEPTED, "send")
SECOND = rotate(SENT, "drop")


def survey(key=FIRST, authority=OURS):
    keys = Keyring.from_text(key).keys
    digests = [hashlib.sha256(f"{id_} {each.hex()}".encode()).hexdigest() for id_, each in keys.items()]
    return {"authority": authority.pem, "key_ids": list(keys), "key_digests": digests}


def compare(hosts, changed=None, *, passphrase=PASSPHRASE, is_limited=False):
    files = {
        "authority.key": OURS.key_pem,
        "authority.pem": OURS.pem,
        "cluster.key": FIRST,
        "replaced.pem": "",
        **(changed or {}),
    }
    return FILTERS["pki_compare"](
        files, hosts, directory="secrets", passphrase=passphrase, is_limited=is_limited
    )


NO_FILES = dict.fromkeys(("authority.key", "authority.pem", "cluster.key"), "")


def test_a_controller_without_secrets_may_install_bare_hosts():
    assert compare({"a": BARE}, NO_FILES) == {"problem": "", "current": [], "outdated": []}


@pytest.mark.parametrize(
    ("changed", "expected"),
    [
        (NO_FILES, "authority.key, authority.pem, cluster.key not found, but a cluster is installed on a."),
        ({"cluster.key": ""}, "cluster.key not found"),
        ({"cluster.key": "text"}, "cluster.key is malformed"),
        ({"authority.pem": "text"}, "authority.pem is malformed"),
        ({"authority.key": OTHER.key_pem}, "authority.key does not belong to authority.pem"),
        ({"authority.key": OTHER.key_pem, "authority.pem": OTHER.pem}, "not the certificate authority of a."),
        ({"cluster.key": rotate("", "replace")}, "cluster.key is not the key of a"),
        ({"cluster.key": SECOND}, "cluster.key is not the key of a."),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_missing_or_different_secrets_stop_the_run_with_the_remedy(changed, expected):
    problem = compare({"a": survey(), "b": BARE}, changed)["problem"]
    assert expected in problem
    assert "replace_secrets.yml" in problem


@pytest.mark.parametrize("passphrase", ["", "wrong"])
def test_a_wrong_passphrase_stops_the_run(passphrase):
    assert "pki_passphrase" in compare({"a": survey()}, passphrase=passphrase)["problem"]


@pytest.mark.parametrize("key", [ACCEPTED, SENT, SECOND], ids=["accept", "send", "drop"])
def test_a_controller_that_missed_a_rotation_is_stopped_even_if_a_host_missed_it_too(key):
    assert "is an older one" in compare({"returned": survey(), "a": survey(key)})["problem"]


@pytest.mark.parametrize(
    ("before", "after"), [(FIRST, ACCEPTED), (ACCEPTED, SENT), (SENT, SECOND)], ids=["accept", "send", "drop"]
)
def test_an_interrupted_rotation_may_continue(before, after):
    assert compare({"a": survey(before)}, {"cluster.key": after})["problem"] == ""


@pytest.mark.parametrize("first_id", [1, 255])
def test_a_host_that_missed_a_rotation_is_outdated(first_id):
    old = f"{first_id} {'ab' * 32}"
    new = rotate(rotate(old, "replace"), "drop")
    result = compare({"a": survey(new), "returned": survey(old)}, {"cluster.key": new})
    assert result == {"problem": "", "current": ["a"], "outdated": ["returned"]}


def test_a_replaced_authority_reaches_all_hosts_before_single_ones():
    replaced = {"replaced.pem": OTHER.pem}
    old = {"a": survey(SECOND, OTHER)}
    assert compare(old, replaced) == {"problem": "", "current": [], "outdated": ["a"]}
    assert "without --limit" in compare(old, replaced, is_limited=True)["problem"]
    assert compare({**old, "b": survey()}, replaced, is_limited=True)["problem"] == ""


def test_another_cluster_name_stops_the_run():
    hosts = {"bare": BARE, "damaged": {"config": "{"}, "a": {"config": "cluster: '2026'"}}
    assert FILTERS["pki_check_name"](hosts, 2026) == ""
    assert "a belongs to the cluster `2026`" in FILTERS["pki_check_name"](hosts, "course")


def test_a_host_with_another_authority_belongs_to_another_cluster_of_the_same_name():
    check = FILTERS["pki_check_authority"]
    hosts = {"bare": BARE, "a": survey(), "b": survey(SECOND, OTHER)}
    own = hosts["a"]["authority"]
    assert "is not the certificate authority of b." in check(hosts, own, "", "secrets")
    assert "not found, but a cluster is installed on a, b." in check(hosts, "", "", "secrets")
    assert check(hosts, own, OTHER.pem, "secrets") == ""
    assert check({"bare": BARE}, "", "", "secrets") == ""


def test_a_rotation_accepts_then_sends_then_drops_and_repeats_steps_without_effect():
    steps = {"accept": ACCEPTED, "send": SENT, "drop": SECOND}
    assert [list(Keyring.from_text(text).keys) for text in steps.values()] == [[2, 1], [1, 2], [2]]
    assert rotate(SENT, "accept") == SENT
    assert rotate(SENT, "send") == SENT
    assert rotate(ACCEPTED, "accept") == ACCEPTED


@pytest.mark.parametrize("text", [ACCEPTED, SENT, SECOND], ids=["accept", "send", "drop"])
def test_a_replaced_key_is_new_even_during_a_rotation(text):
    assert list(Keyring.from_text(rotate(rotate(text, "replace"), "drop")).keys) == [3]


def test_a_certificate_is_renewed_if_it_expires_or_has_another_issuer_or_identity():
    is_valid = FILTERS["pki_is_valid"]
    assert is_valid(OURS.issue(), OURS.pem, [f"URI:{IDENTITY}"], 60, NOW)
    assert not is_valid(OURS.issue(days=59), OURS.pem, [f"URI:{IDENTITY}"], 60, NOW)
    assert not is_valid(OTHER.issue(), OURS.pem, [f"URI:{IDENTITY}"], 60, NOW)
    assert not is_valid(OURS.issue(), OURS.pem, ["URI:javacluster://course/worker/1"], 60, NOW)
    assert not is_valid("", OURS.pem, [f"URI:{IDENTITY}"], 60, NOW)


def test_a_signed_request_has_the_signature_that_nodes_verify():
    challenge = "0f" * 16
    header = FILTERS["pki_sign_request"](
        format_challenge(challenge), "PUT", "/v1/nodes/1/drain", key=OURS.key_pem, passphrase=PASSPHRASE
    )
    prefix, signature = header.split(".")
    assert prefix == f"{SCHEME} {challenge}"
    message = build_message(challenge, "PUT", "/v1/nodes/1/drain")
    OURS.key.public_key().verify(bytes.fromhex(signature), message, ec.ECDSA(SHA256()))


@pytest.mark.parametrize(
    ("text", "is_open"),
    [
        ("vault_pki_passphrase: secret\n", True),
        ('# A comment: yes\nvault_token: ""\nvault_key: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n', False),
        ("$ANSIBLE_VAULT;1.1;AES256\n3132\n", False),
    ],
)
def test_a_vault_with_a_value_in_clear_text_is_listed(tmp_path, text, is_open):
    file = tmp_path / "group_vars/all/vault.yml"
    file.parent.mkdir(parents=True)
    file.write_text(text)
    assert FILTERS["pki_list_open_vaults"](str(tmp_path)) == ([str(file)] if is_open else [])
