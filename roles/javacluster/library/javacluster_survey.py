"""Ansible module: report what is installed on a host. Changes nothing."""

from __future__ import annotations

import grp
import hashlib
import pwd
import re
import shutil
import socket
import ssl
import stat
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.facts.compat import ansible_facts
from ansible.module_utils.javacluster_files import locate_marker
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
  user: {description: The service's user. Adds the facts and C(found.host) to the result., type: str}
"""

DATABASE = Path("/etc/javacluster-database")
DATABASE_STATE = Path("/var/lib/javacluster-database")
NEEDRESTART = Path("/etc/needrestart/conf.d/javacluster.conf")
APT_MARKS = Path("/var/lib/apt/extended_states")
STORE = "jobs.sqlite"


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


def describe_stores(config: Path, state_directory: Path, service: str) -> dict[str, Any]:
    """Return where the host has jobs and grades, also in the directory that its node.yml still names."""
    installed = re.findall(r"(?m)^state_directory: '?(/.*?)'?$", read_text(config))
    directories = {state_directory, *map(Path, installed)}
    return {
        "stores": sorted(str(directory) for directory in directories if (directory / STORE).exists()),
        "has_data": (state_directory / STORE).exists() or any(state_directory.glob("before-restore-*")),
        "has_database": (DATABASE / "secrets.json").exists(),
        "kept_databases": sorted(map(str, DATABASE_STATE.parent.glob(f"{DATABASE_STATE.name}.kept-*"))),
        "config_time": config.stat().st_mtime if config.exists() else 0,
        "is_pending": locate_marker(service).exists(),
    }


def describe_tokens(directory: Path) -> dict[str, list[str]]:
    """Return the hashes of a gateway's tokens, and of all that it has had."""
    tokens = re.findall(r"\b[0-9a-f]{64}\b", re.sub("#.*", "", read_text(directory / "tokens.yml")))
    if owner := read_text(directory / "owner.token").strip():
        tokens.append(hashlib.sha256(owner.encode()).hexdigest())
    return {"tokens": tokens, "tokens_seen": read_text(directory / "tokens.seen").split()}


def describe_packages() -> dict[str, Any]:
    """Return what the role base's list_packages.yml would."""
    if not shutil.which("dpkg-query"):
        return {"packages": [], "automatic": [], "has_time_daemon": False}  # the role base names the cause
    fields = "--showformat=${db:Status-Status} ${Package} ${Provides}\\n"
    listed = subprocess.check_output(["dpkg-query", "--show", fields], text=True)
    own = subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip()
    mark = rf"Package: (\S+)\nArchitecture: {own}\nAuto-Installed: 1"
    return {
        "packages": re.findall(r"(?m)^installed (\S+)", listed),
        "automatic": re.findall(mark, read_text(APT_MARKS)),
        "has_time_daemon": bool(re.search(r"(?m)^installed .* time-daemon(,| |$)", listed)),
    }


def describe_path(path: Path) -> str:
    """Return the path, its owner, its group and its mode; empty if one of them does not exist."""
    with suppress(OSError, KeyError):
        return f"{path} {path.owner()} {path.group()} {stat.S_IMODE(path.stat().st_mode):04o}"
    return ""


def describe_account(user: str) -> list[str]:
    """Return the user's name, group, home and shell; nothing if the user or the group does not exist."""
    with suppress(KeyError):
        entry = pwd.getpwnam(user)
        return [user, grp.getgrgid(entry.pw_gid).gr_name, entry.pw_dir, entry.pw_shell]
    return []


def read_java_version() -> str:
    """Return the version of the JDK of `javac` without starting it; empty if it is unknown."""
    javac = shutil.which("javac")
    release = read_text(Path(javac).resolve().parent.with_name("release")) if javac else ""
    return "".join(re.findall(r'(?m)^JAVA_VERSION="(.*)"', release))


def describe_host(directory: Path, user: str) -> dict[str, Any]:
    """Return what the roles base and java manage. They skip their tasks if it is as they want it."""
    return describe_packages() | {
        "account": describe_account(user),
        "paths": [describe_path(directory), describe_path(NEEDRESTART)],
        "needrestart": read_text(NEEDRESTART),
        "java_version": read_java_version(),
    }


def main() -> None:
    """Run the module."""
    paths = {name: {"type": "path", "required": True} for name in ("directory", "state_directory", "prefix")}
    names = {"address": {"type": "str", "default": ""}, "service": {"type": "str", "default": "javacluster"}}
    module = AnsibleModule(paths | names | {"user": {"type": "str"}}, supports_check_mode=True)
    directory = Path(module.params["directory"])
    state_directory = Path(module.params["state_directory"])
    prefix = Path(module.params["prefix"])
    current = prefix / "current"
    pythons = find_pythons(prefix)
    found = {
        "config": read_text(directory / "node.yml"),
        "authority": read_text(directory / "authority.pem") or read_text(DATABASE / "cluster.pem"),
        "certificate": read_certificate(directory / "node.pem"),
        "server_certificate": read_certificate(directory / "server.pem"),
        **describe_keys(directory / "cluster.key"),
        "record": read_record(state_directory / "record.json"),
        **describe_stores(directory / "node.yml", state_directory, module.params["service"]),
        **describe_tokens(directory),
        "release": current.readlink().name if current.is_symlink() else "",
        "releases": sorted(pythons),
        "pythons": pythons,
        "version_files": read_version_files(prefix),
        "running": is_running(module.params["service"]),
        "has_address": has_address(module.params["address"]),
    }
    facts = {}
    if user := module.params["user"]:  # each further module would cost as much as all of this one
        found["host"] = describe_host(directory, user)
        facts = {f"ansible_{name}": fact for name, fact in ansible_facts(module, ["!all", "virtual"]).items()}
    # `found` is not among the facts, which a fact cache would keep for later runs.
    module.exit_json(changed=False, found=found, ansible_facts=facts)


if __name__ == "__main__":
    main()
