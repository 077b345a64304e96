"""Ansible module: make apt ready to install, whatever a first boot or an interrupted run has left.

The module `apt` takes the time of a failed update for the age of the lists, hides the cause of a failed
download, and does not complete an interrupted installation.
"""

from __future__ import annotations

import fcntl
import time
from pathlib import Path

from ansible.module_utils.basic import AnsibleModule

DOCUMENTATION = """
module: base_prepare_apt
short_description: Prepare apt for an installation
description: Waits for apt's locks, updates its lists, and completes an interrupted installation.
author: javacluster
options:
  packages: {description: The packages that the lists must have., type: list, elements: str, required: true}
  lock_timeout: {description: Seconds to wait for another program's lock., type: int, required: true}
"""

ARGUMENTS = {
    "packages": {"type": "list", "elements": "str", "required": True},
    "lock_timeout": {"type": "int", "required": True},
}
LOCKS = (
    "/var/lib/dpkg/lock-frontend",
    "/var/lib/dpkg/lock",
    "/var/lib/apt/lists/lock",
    "/var/cache/apt/archives/lock",
)
DPKG_JOURNAL = Path("/var/lib/dpkg/updates")
UNFINISHED = {"half-installed", "unpacked", "half-configured", "triggers-awaited", "triggers-pending"}
POLL_S = 1.0


def is_locked(path: str) -> bool:
    try:
        with Path(path).open("rb") as file:
            fcntl.lockf(file, fcntl.LOCK_SH | fcntl.LOCK_NB)
    except FileNotFoundError:
        return False
    except BlockingIOError:
        return True
    return False


def wait_for_locks(module: AnsibleModule) -> None:
    timeout_s = module.params["lock_timeout"]
    deadline = time.monotonic() + timeout_s  # noqa: TID251
    while held := [path for path in LOCKS if is_locked(path)]:
        if time.monotonic() > deadline:  # noqa: TID251
            module.fail_json(msg=f"another program has held {held[0]} for {timeout_s} s: `lslocks` names it")
        time.sleep(POLL_S)


def run(module: AnsibleModule, *command: str) -> str:
    """Run a command when the locks are free; return its errors, or nothing if it succeeds."""
    wait_for_locks(module)
    status, output, errors = module.run_command(["env", "DEBIAN_FRONTEND=noninteractive", *command])
    return f"`{' '.join(command)}` failed:\n{errors.strip() or output.strip()}" if status else ""


def update_lists(module: AnsibleModule) -> None:
    """Update the lists. A source that fails is only a warning if the others have the packages."""
    update = ("apt-get", "update", "--error-on=any")
    errors = run(module, *update)
    if errors:  # another program may have taken the lock first
        errors = run(module, *update)
    if not errors:
        return
    if run(module, "apt-get", "install", "--simulate", *module.params["packages"]):
        module.fail_json(msg=f"{errors}\nRepair the host's network or apt's sources, and repeat the command.")
    module.warn(errors)


def is_interrupted(module: AnsibleModule) -> bool:
    wait_for_locks(module)
    query = ["dpkg-query", "--show", "--showformat=${db:Status-Status} "]
    _, states, _ = module.run_command(query, expand_user_and_vars=False)
    return any(DPKG_JOURNAL.glob("[0-9]*")) or not UNFINISHED.isdisjoint(states.split())


def complete_installation(module: AnsibleModule) -> None:
    # dpkg fails for packages whose dependencies were not unpacked yet. apt then installs those.
    run(module, "dpkg", "--configure", "--pending", "--force-confold")
    options = ("--yes", "--no-remove", "--no-install-recommends", "--option=Dpkg::Options::=--force-confold")
    if errors := run(module, "apt-get", "install", "--fix-broken", *options):
        module.fail_json(msg=f"an earlier installation of packages was interrupted, and {errors}")


def main() -> None:
    """Run the module."""
    module = AnsibleModule(ARGUMENTS)
    update_lists(module)
    needs_repair = is_interrupted(module)
    if needs_repair:
        complete_installation(module)
    module.exit_json(changed=needs_repair)


if __name__ == "__main__":
    main()
