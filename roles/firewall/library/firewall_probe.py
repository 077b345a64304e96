"""Ansible module: find the TCP ports of other hosts that a firewall blocks. Changes nothing."""

from __future__ import annotations

import socket
from concurrent.futures import ThreadPoolExecutor
from itertools import product

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: firewall_probe
short_description: Find blocked ports
description: Returns C(blocked), the ports of each host that neither accept nor refuse a connection.
author: javacluster
options:
  hosts: {description: The address of each host by its name., type: dict, required: true}
  ports: {description: The TCP ports., type: list, elements: int, required: true}
"""

ARGUMENTS = {
    "hosts": {"type": "dict", "required": True},
    "ports": {"type": "list", "elements": "int", "required": True},
}
CONNECT_S = 4.0
THREADS = 32


def is_blocked(address: str, port: int) -> bool:
    """Whether packets to the port are lost. A refusal only shows that its service has not started."""
    try:
        socket.create_connection((address, port), CONNECT_S).close()
    except ConnectionRefusedError:
        return False
    except OSError:
        return True
    return False


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    hosts = module.params["hosts"]
    blocked: dict[str, list[int]] = {}
    with ThreadPoolExecutor(THREADS) as pool:
        targets = product(hosts, module.params["ports"])
        probes = {(name, port): pool.submit(is_blocked, hosts[name], port) for name, port in targets}
    for (name, port), probe in probes.items():
        if probe.result():
            blocked.setdefault(name, []).append(port)
    module.exit_json(changed=False, blocked=blocked)


if __name__ == "__main__":
    main()
