"""Ansible module: give Caddy the gateway's site, or remove it. Other sites stay."""

from __future__ import annotations

import os
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.module_utils import caddy_file
from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: caddy_site
short_description: Manage the gateway's site in Caddy
description: If Caddy does not start with the new files, it gets the former ones back.
author: javacluster
options:
  name: {description: The site's host name or address. Empty removes the site., type: str, default: ""}
  site: {description: The site's part of the Caddyfile., type: str, default: ""}
  certificate: {description: A certificate on the host of which Caddy gets a copy., type: path}
  key: {description: Its key., type: path}
"""

ARGUMENTS = {
    "name": {"type": "str", "default": ""},
    "site": {"type": "str", "default": ""},
    "certificate": {"type": "path"},
    "key": {"type": "path", "no_log": False},
}
CADDYFILE = Path("/etc/caddy/Caddyfile")
SITE = Path(caddy_file.SITE)
CERTIFICATE = SITE.with_suffix(".pem")
KEY = SITE.with_suffix(".key")
DROP_IN = Path("/etc/systemd/system/caddy.service.d/javacluster.conf")
RESTARTS = "[Service]\nRestart=on-failure\nRestartSec=2\n"
"""The package's unit does not restart Caddy after a crash."""

Files = Mapping[Path, str]
"""Files with their texts; an empty text stands for a missing file."""


def read(path: Path | str | None) -> str:
    """Return a file's text; empty if it does not exist."""
    return Path(path).read_text(encoding="utf-8") if path and Path(path).exists() else ""


def list_wanted(params: Mapping[str, Any]) -> Files:
    """Return the files that Caddy should have."""
    text = read(CADDYFILE)
    name = params["name"]
    return {
        SITE: params["site"],
        CERTIFICATE: read(params["certificate"]),
        KEY: read(params["key"]),
        DROP_IN: RESTARTS if name else "",
        CADDYFILE: caddy_file.add_site(text, name)
        if name
        else text and (caddy_file.remove_site(text) or "\n"),
    }


def write(module: AnsibleModule, files: Files) -> None:
    """Replace or delete each file. One that exists keeps its owner and mode."""
    for path, text in files.items():
        if not text:
            path.unlink(missing_ok=True)
            continue
        path.parent.mkdir(exist_ok=True)
        partial = path.with_name(f".{path.name}.partial")
        partial.touch(mode=0o600)
        partial.write_text(text, encoding="utf-8")
        if path == KEY:
            shutil.chown(partial, "root", "caddy")
            partial.chmod(0o640)
            partial.replace(path)
        else:
            module.atomic_move(str(partial), str(path.resolve()))
    module.run_command(["systemctl", "daemon-reload"])


def apply(module: AnsibleModule, wanted: Files, before: Files) -> None:
    """Write the files, and run Caddy with them if it has a site."""
    write(module, wanted)
    if not caddy_file.has_sites(read(CADDYFILE)):
        module.run_command(["systemctl", "disable", "--now", "caddy"])
        return
    status, _, errors = module.run_command(["caddy", "adapt", "--config", str(CADDYFILE)])
    if status:
        write(module, before)
        module.fail_json(msg=f"{CADDYFILE} can't have the gateway's site, and was not changed: {errors}")
    if module.params["name"]:
        module.run_command(["systemctl", "enable", "caddy"], check_rc=True)
    # Not a reload, which needs Caddy's admin endpoint: the operator may have turned that off.
    restart = ["systemctl", "restart" if module.params["name"] else "try-restart", "caddy"]
    if module.run_command(restart)[0]:
        log = module.run_command(["journalctl", "--unit=caddy", "--lines=8", "--output=cat"])[1]
        write(module, before)
        module.run_command(restart)
        module.fail_json(msg=f"Caddy did not start, and has its former files again:\n{log}")


def is_running(module: AnsibleModule) -> bool:
    """Whether Caddy runs, and starts at boot."""
    return not any(
        module.run_command(["systemctl", query, "caddy"])[0] for query in ("is-active", "is-enabled")
    )


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS, supports_check_mode=True)
    os.umask(0o022)
    wanted = {path: text for path, text in list_wanted(module.params).items() if text != read(path)}
    before = {path: read(path) for path in wanted}
    diffs = [
        {"before_header": str(path), "after_header": str(path), "before": before[path], "after": text}
        for path, text in wanted.items()
        if path == SITE  # the key is secret, and other sites may have passwords
    ]
    is_changed = bool(wanted) or (bool(module.params["name"]) and not is_running(module))
    if is_changed and not module.check_mode:
        apply(module, wanted, before)
    module.exit_json(changed=is_changed, diff=diffs)


if __name__ == "__main__":
    main()
