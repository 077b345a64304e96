"""The module `firewall_table` with the real nft, in namespaces with their own network and `/etc`."""

import json
import runpy
import subprocess
import sys

import pytest

from cluster.local import namespaces
from tests.support.deploy.playbooks import NEEDS_ANSIBLE
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

ROLE = ROOT / "roles/firewall"
MIGRATION = runpy.run_path(str(ROLE / "module_utils/firewall_migration.py"))
RUN_MODULE = f"""
import runpy, ansible.module_utils
ansible.module_utils.__path__.append({str(ROLE / "module_utils")!r})
runpy.run_path({str(ROLE / "library/firewall_table.py")!r}, run_name="__main__")
"""
PACKAGED = """#!/usr/sbin/nft -f

flush ruleset

table inet filter {
	chain input {
		type filter hook input priority filter;
	}
	chain output {
		type filter hook output priority 0; policy accept;
	}
}
"""
SYSTEMCTL = '#!/bin/sh\n[ "$1" = show ] || echo "$*" >>/etc/calls\n'
TABLES = ("javacluster", "javacluster_database")


@pytest.mark.parametrize(
    ("configuration", "expected"),
    [
        ("", False),
        (PACKAGED, False),
        (PACKAGED.replace("accept", "drop"), True),
        (PACKAGED.replace("priority filter;", "priority filter;\ntcp dport 23 drop"), True),
        (PACKAGED + 'include "/etc/nftables.d/*.nft"\n', True),
    ],
    ids=["empty", "packaged", "policy", "rule", "include"],
)
def test_only_empty_chains_count_as_no_rules(configuration, expected):
    assert MIGRATION["has_rules"](configuration) is expected


def run_module(directory, *calls):
    """Call the module with each of these arguments, beside a table of the host; return the tables."""
    (directory / "systemctl").write_text(SYSTEMCTL)
    (directory / "systemctl").chmod(0o755)
    (directory / "etc/systemd/system").mkdir(parents=True, exist_ok=True)
    script = ['mount --bind "$0/etc" /etc', "umask 077", 'PATH="$0:$PATH"', "nft add table inet host"]
    for number, arguments in enumerate(calls):
        (directory / f"{number}.json").write_text(json.dumps({"ANSIBLE_MODULE_ARGS": arguments}))
        script.append(f'"$1" -c "$2" "$0/{number}.json" >&2')
    command = ["unshare", "--mount", "--net", "sh", "-ec", "; ".join([*script, "nft list tables"])]
    command += [directory, sys.executable, RUN_MODULE]
    done = subprocess.run(command, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout.split()[2::3]


def describe_table(name):
    loader = {"script": "script", "unit": "unit", "drop_in": "drop-in"}
    return {"name": name, "rules": f"table inet {name}\n", "loader": loader}


@pytest.mark.lengthy
@pytest.mark.skipif(bool(namespaces.missing()), reason="needs root, ip and nft")
@pytest.mark.parametrize("own_rules", ["", "table inet host { }\n"], ids=["packaged", "own rules"])
def test_tables_leave_the_hosts_configuration_and_its_unit_is_disabled_only_if_unused(tmp_path, own_rules):
    etc = tmp_path / "etc"
    (etc / "nftables.d").mkdir(parents=True)
    names = [f"{table.replace('_', '-')}.nft" for table in TABLES]
    includes = "".join(f'include "/etc/nftables.d/{name}"\n' for name in names)
    (etc / "nftables.conf").write_text(PACKAGED + includes + own_rules)
    (etc / "nftables.conf").chmod(0o750)
    for name in names:
        (etc / "nftables.d" / name).write_text("table inet old\n")

    assert run_module(tmp_path, *map(describe_table, TABLES)) == ["host", *TABLES]
    assert (etc / "nftables.conf").read_text() == PACKAGED + own_rules
    calls = [call for call in (etc / "calls").read_text().splitlines() if "nftables" in call]
    assert calls == ([] if own_rules else ["disable nftables.service"])
    assert all((etc / "nftables.d" / name).read_text().startswith("#") for name in names)
    paths = [etc / "nftables.conf", etc / "javacluster-firewall", etc / "javacluster-firewall" / names[0]]
    assert [path.stat().st_mode & 0o777 for path in paths] == [0o750, 0o755, 0o644]

    assert run_module(tmp_path, describe_table(TABLES[0]), {"name": TABLES[1]}) == ["host", TABLES[0]]
    assert (etc / "javacluster-firewall/load").exists()
    assert run_module(tmp_path, describe_table(TABLES[0]), {"name": TABLES[0]}) == ["host"]
    assert not (etc / "javacluster-firewall").exists()


@pytest.mark.lengthy
@pytest.mark.skipif(bool(namespaces.missing()), reason="needs root, ip and nft")
def test_run_repairs_the_mode_of_an_unchanged_loader(tmp_path):
    run_module(tmp_path, describe_table(TABLES[0]))
    loader = tmp_path / "etc/javacluster-firewall/load"
    loader.chmod(0o600)
    run_module(tmp_path, describe_table(TABLES[0]))
    assert loader.stat().st_mode & 0o777 == 0o755


@pytest.mark.lengthy
@pytest.mark.skipif(bool(namespaces.missing()), reason="needs root, ip and nft")
def test_hosts_configuration_keeps_all_its_other_bytes(tmp_path):
    own = b"# Gr\xfc\xdfe\r of the administrator\ntable inet host {\r\n}\r\n"
    configuration = tmp_path / "etc/nftables.conf"
    configuration.parent.mkdir()
    configuration.write_bytes(own + b'include "/etc/nftables.d/javacluster.nft"\r\n')
    run_module(tmp_path, describe_table(TABLES[0]))
    assert configuration.read_bytes() == own
