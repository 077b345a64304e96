"""Ansible module: resolve names on the host. Changes nothing."""

from __future__ import annotations

import socket
from contextlib import suppress

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: firewall_resolve
short_description: Resolve names
description: Returns C(addresses), the IP addresses of each name that has any.
author: javacluster
options:
  names: {description: The names of hosts., type: list, elements: str, required: true}
"""


def main() -> None:
    """Run the module."""
    arguments = {"names": {"type": "list", "elements": "str", "required": True}}
    module = AnsibleModule(arguments, supports_check_mode=True)
    addresses = {}
    for name in module.params["names"]:
        with suppress(OSError, UnicodeError):
            addresses[name] = sorted({entry[4][0] for entry in socket.getaddrinfo(name, None)})
    module.exit_json(changed=False, addresses=addresses)


if __name__ == "__main__":
    main()
