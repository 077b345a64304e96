"""The controller's part of the module `javacluster_await`: shows the progress, and fails if there is none.

A module can't print while it runs, so this plugin calls it for a short time, again and again. `timeout_s`
counts from the last new step of any node's start, because nodes wait for each other. A node that fails
repeats its steps, so each step counts only once.
"""

from __future__ import annotations

import time
from typing import Any

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

REPORT_S = 20.0
"""Seconds between two lines of progress."""


def describe_stall(timeout_s: float, result: dict[str, Any]) -> str:
    """Return the message for a wait that has failed."""
    step = f" at the step `{result['step']}`" if result["step"] else ""
    return (
        f"No progress for {timeout_s:g} s{step}: {result['obstacle']}\n"
        "For the cause, see `javacluster status`, `journalctl -u javacluster` and docs/operate/incidents.md. "
        "After the repair, site.yml completes an installation or an update."
    )


class ActionModule(ActionBase):
    """Ansible's entry point."""

    _supports_check_mode = True

    def run(self, tmp: None = None, task_vars: Any = None) -> dict[str, Any]:
        """Return the module's result, or a failure."""
        super().run(tmp, task_vars)
        host = task_vars["inventory_hostname"]
        timeout_s = float(self._task.args["timeout_s"])
        deadline = time.monotonic() + timeout_s  # noqa: TID251
        seen: set[str] = set()
        shown = ""
        while True:
            left_s = deadline - time.monotonic()  # noqa: TID251
            arguments = {**self._task.args, "timeout_s": min(left_s, REPORT_S)}
            result: dict[str, Any] = self._execute_module(module_args=arguments, task_vars=task_vars)
            if "obstacle" not in result:
                return result
            now = time.monotonic()  # noqa: TID251
            if not seen.issuperset(result["steps"]):
                seen.update(result["steps"])
                deadline = now + timeout_s
            elif now >= deadline:
                return {"failed": True, "msg": describe_stall(timeout_s, result)}
            progress = result["step"] or result["obstacle"]
            if progress != shown:
                Display().display(f"    {host}: {progress}")
                shown = progress
