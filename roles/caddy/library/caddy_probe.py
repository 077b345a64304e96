"""Ansible module: check that Caddy can have its ports, or wait until it serves a site. Changes nothing."""

from __future__ import annotations

import http.client
import socket
import ssl
import time
from http import HTTPStatus

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: caddy_probe
short_description: Check Caddy's ports or its site
description: Connects to loopback, because a host behind NAT may not reach its own public address.
author: javacluster
options:
  name: {description: The site to wait for. Empty checks that the ports are free., type: str, default: ""}
  authority: {description: The certificate to trust instead of the system's authorities., type: path}
  timeout: {description: How many seconds to wait., type: int, default: 0}
"""

ARGUMENTS = {
    "name": {"type": "str", "default": ""},
    "authority": {"type": "path"},
    "timeout": {"type": "int", "default": 0},
}
HTTP_PORT = 80
HTTPS_PORT = 443
REMEDY = (
    "The name must resolve to this host, and the internet must reach its port 80 or 443. Caddy keeps trying; "
    "`systemctl restart caddy` tries at once. For a name that is not public, set "
    "`javacluster_https: authority`."
)


def is_free(port: int) -> bool:
    """Whether a server could listen on the port of all addresses."""
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("", port))
        except OSError:
            return False
    return True


def find_fault(name: str, context: ssl.SSLContext) -> str:
    """Return why a client gets no response from the gateway through Caddy; empty if it gets one."""
    connection = http.client.HTTPConnection(name, HTTPS_PORT)
    try:
        plain = socket.create_connection(("127.0.0.1", HTTPS_PORT), timeout=10)
        connection.sock = context.wrap_socket(plain, server_hostname=name)
        connection.request("GET", "/livez")
        status = connection.getresponse().status
    except (OSError, http.client.HTTPException) as error:
        return str(error)
    finally:
        connection.close()
    return "" if status == HTTPStatus.OK else f"status {status}"


def wait_for_site(module: AnsibleModule) -> None:
    """Fail unless the site responds in time."""
    name = module.params["name"]
    context = ssl.create_default_context(cafile=module.params["authority"])
    deadline = time.monotonic() + module.params["timeout"]  # noqa: TID251
    while fault := find_fault(name, context):
        if time.monotonic() > deadline:  # noqa: TID251
            log = module.run_command(["journalctl", "--unit=caddy", "--lines=200", "--output=cat"])[1]
            errors = [line for line in log.splitlines() if '"level":"error"' in line]
            # The last error only says that no kind of challenge is left.
            reasons = [line for line in errors if "challenge failed" in line][-2:] or errors[-1:]
            remedy = [] if module.params["authority"] else [REMEDY]
            module.fail_json(msg="\n".join([f"https://{name} does not work: {fault}", *remedy, *reasons]))
        time.sleep(0.5)


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    if module.params["name"]:
        wait_for_site(module)
    elif module.run_command(["systemctl", "is-active", "caddy"])[0]:
        for port in (HTTP_PORT, HTTPS_PORT):
            if not is_free(port):
                module.fail_json(
                    msg=f"javacluster_public_name needs port {port} for Caddy, but another program has it. "
                    "Nothing was changed. Stop that program, or make it the gateway's proxy "
                    "(docs/operate/access.md#reverse-proxy)"
                )
    module.exit_json(changed=False)


if __name__ == "__main__":
    main()
