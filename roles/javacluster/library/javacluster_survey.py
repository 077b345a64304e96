"""Ansible module: report what is installed on a host. Changes nothing."""

from __future__ import annotations

import hashlib
import socket
import ssl
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.javacluster_probes import is_running
from ansible.module_utils.javacluster_records import read_record

DOCUMENTATION = """
module: javacluster_survey
short_description: Report the installed node
description: Returns C(found), which contains no secret.
author: javacluster
options:
  directory: {description: The directory of the configuration., type: path, required: true}
  state_directory: {description: The directory of the durable record., type: path, required: true}
  prefix: {description: The directory of the releases., type: path, required: true}
  service: {description: The name of the node's unit., type: str, default: javacluster}
  address: {description: An address to look for on the host., type: str, default: ""}
"""


def read_text(path: Path) -> str:
    """Return a file's text; empty if it does not exist."""
    return path.read_text(encoding="utf-8") if path.exists() else ""


def read_certificate(path: Path) -> str:
    """Return a certificate; empty unless the node has the key for it."""
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(path, path.with_suffix(".key"))
    except OSError:
        return ""
    return read_text(path)


def describe_keys(path: Path) -> dict[str, Any]:
    """Return the ids of the cluster's keys, and the SHA-256 of `ID HEX` for each; the last one sends."""
    lines = [line.partition("#")[0].lower().split() for line in read_text(path).splitlines()]
    keys = [words for words in lines if words and words[0].isdecimal()]
    return {
        "key_ids": [int(words[0]) for words in keys],
        "key_digests": [hashlib.sha256(" ".join(words).encode()).hexdigest() for words in keys],
    }


def find_pythons(prefix: Path) -> dict[str, str]:
    """Return the interpreter, such as `python3.11`, of each complete release that still has it."""
    links = [command.with_name("python") for command in prefix.glob("releases/*/bin/javacluster")]
    return {link.parents[1].name: link.resolve().name for link in links if link.exists()}


def read_version_files(prefix: Path) -> dict[str, str]:
    """Return the text of each release's `cluster/version.py`, which a stopped node could not tell."""
    files = prefix.glob("releases/*/lib/python*/site-packages/cluster/version.py")
    return {file.parents[4].name: read_text(file) for file in files}


def has_address(address: str) -> bool:
    """Whether a program on this host can listen on the address."""
    try:
        with socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_DGRAM) as probe:
            probe.bind((address, 0))
    except OSError:
        return False
    return True


def main() -> None:
    """Run the module."""
    paths = {name: {"type": "path", "required": True} for name in ("directory", "state_directory", "prefix")}
    names = {"address": {"type": "str", "default": ""}, "service": {"type": "str", "default": "javacluster"}}
    module = AnsibleModule(paths | names, supports_check_mode=True)
    directory = Path(module.params["directory"])
    prefix = Path(module.params["prefix"])
    current = prefix / "current"
    pythons = find_pythons(prefix)
    found = {
        "config": read_text(directory / "node.yml"),
        "authority": read_text(directory / "authority.pem"),
        "certificate": read_certificate(directory / "node.pem"),
        "server_certificate": read_certificate(directory / "server.pem"),
        **describe_keys(directory / "cluster.key"),
        "record": read_record(Path(module.params["state_directory"]) / "record.json"),
        "release": current.readlink().name if current.is_symlink() else "",
        "releases": sorted(pythons),
        "pythons": pythons,
        "version_files": read_version_files(prefix),
        "running": is_running(module.params["service"]),
        "has_address": has_address(module.params["address"]),
    }
    # Not among `ansible_facts`, which a fact cache would keep for later runs.
    module.exit_json(changed=False, found=found)


if __name__ == "__main__":
    main()
