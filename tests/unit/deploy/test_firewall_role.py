"""The addresses in the rules of the role firewall, as Ansible renders them."""

import re

import pytest
import yaml

from tests.support.deploy.playbooks import NEEDS_ANSIBLE, run_playbook
from tests.support.repository import ROOT

pytestmark = [pytest.mark.exhaustive, NEEDS_ANSIBLE]

ROLE = ROOT / "roles/firewall"
RENDER = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.template: {src: "{{ template }}", dest: "{{ playbook_dir }}/rules.nft"}
"""


def render_sets(directory, **variables):
    """Return the elements of each set of addresses, by its name."""
    defaults = yaml.safe_load((ROLE / "defaults/main.yml").read_text())
    ports = {"firewall_udp": 8000, "firewall_tcp": 8002, "firewall_http": 8080}
    host = (
        yaml.safe_load((ROLE / "vars/main.yml").read_text())
        | defaults
        | ports
        | variables
        | {"template": str(ROLE / "templates/javacluster.nft.j2")}
    )
    filters = str(ROLE / "filter_plugins")
    process = run_playbook(directory, {"node": host}, RENDER, ANSIBLE_FILTER_PLUGINS=filters)
    assert process.returncode == 0, process.stdout
    sets = re.findall(r"set (\w+) {[^}]*elements = { ([^}]*) }", (directory / "rules.nft").read_text())
    return {name: set(elements.split(", ")) for name, elements in sets}


def test_leaving_members_and_workers_count_as_members_and_clients_do_not(tmp_path):
    sets = render_sets(
        tmp_path,
        firewall_members=[{"host": "192.0.2.1"}, {"host": "198.51.100.7"}, {"host": "2001:db8::1"}],
        firewall_leaving=["192.0.2.2", "2001:db8::2"],
        firewall_worker_networks=["198.51.100.0/24"],
        firewall_http_allowed=["203.0.113.0/24", "2001:db8:1::/48"],
    )
    assert sets["members4"] == {"127.0.0.0/8", "192.0.2.1", "192.0.2.2", "198.51.100.0/24"}
    assert sets["members6"] == {"::1", "2001:db8::1", "2001:db8::2"}
    assert sets["clients4"] == sets["members4"] | {"203.0.113.0/24"}
    assert sets["clients6"] == sets["members6"] | {"2001:db8:1::/48"}


def test_names_are_stored_as_addresses(tmp_path):
    sets = render_sets(
        tmp_path,
        firewall_members=[{"host": "own"}, {"host": "other"}],
        firewall_leaving=["forgotten"],
        firewall_http_allowed=["lms", "203.0.113.1-203.0.113.5"],
        __firewall_addresses={
            "own": ["127.0.1.1"],
            "other": ["192.0.2.2"],
            "lms": ["198.51.100.1", "2001:db8::1"],
        },
    )
    assert sets["members4"] == {"127.0.0.0/8", "192.0.2.2"}
    assert sets["clients4"] == sets["members4"] | {"198.51.100.1", "203.0.113.1-203.0.113.5"}
    assert sets["clients6"] == {"::1", "2001:db8::1"}


def test_a_network_as_a_member_and_a_list_in_one_entry_reach_nftables_unchanged(tmp_path):
    sets = render_sets(
        tmp_path,
        firewall_members=[{"host": "192.0.2.0/28"}],
        firewall_http_allowed=["203.0.113.1, 203.0.113.2"],
    )
    assert sets["clients4"] == {"127.0.0.0/8", "192.0.2.0/28", "203.0.113.1", "203.0.113.2"}


@pytest.mark.parametrize(
    ("variables", "closed"),
    [
        ({"javacluster_role": "peer"}, {"tcp 8080"}),
        ({"javacluster_role": "gateway"}, set()),
        ({"javacluster_role": "gateway", "firewall_https": 443}, {"tcp 8080"}),
        (
            {"javacluster_role": "gateway", "firewall_https": 443, "firewall_http_allowed": ["192.0.2.1"]},
            {"tcp 8080", "tcp 443", "udp 443"},
        ),
    ],
    ids=["peer", "gateway", "behind Caddy", "listed clients"],
)
def test_only_the_port_for_a_gateways_clients_is_open_by_default(tmp_path, variables, closed):
    members = [{"host": "192.0.2.1"}]
    sets = render_sets(tmp_path, firewall_members=members, firewall_monitoring=["192.0.2.9"], **variables)
    rules = re.findall(r"(\w+) dport (\d+) jump clients", (tmp_path / "rules.nft").read_text())
    assert {" ".join(rule) for rule in rules} == closed
    assert sets["members4"] == {"127.0.0.0/8", "192.0.2.1"}
    assert sets.get("clients4") == (sets["members4"] | {"192.0.2.9"} if closed else None)


def test_peer_beside_a_gateway_replaces_only_its_own_table(tmp_path):
    render_sets(tmp_path, firewall_members=[], javacluster_service="javacluster-peer")
    assert set(re.findall(r"table inet (\w+)", (tmp_path / "rules.nft").read_text())) == {"javacluster_peer"}
