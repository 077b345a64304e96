"""The registration point: the one place where the cluster reaches the parts that plug into it.

Teaching is such a part. The cluster never imports it, and works without its folder. Instead, a part has a
package `plugin`, with one module for each topic to which it contributes. The code that owns a topic asks for
these modules at the moment when it needs them, so that nothing else pays for their imports:

    for plugin in load_plugins("commands"):  # cluster/teaching/plugin/commands.py
        sections.update(plugin.HELP_SECTIONS)

cluster/teaching/plugin/__init__.py lists the topics, and who asks for each.
"""

import importlib
from pathlib import Path
from types import ModuleType

PARTS = ("teaching",)
"""The folders in `cluster` that plug into it."""


def load_plugins(topic: str) -> list[ModuleType]:
    """Import and return the module `plugin.TOPIC` of each part that is present and has such a module."""
    return [
        importlib.import_module(f"cluster.{part}.plugin.{topic}")
        for part in PARTS
        if Path(__file__).with_name(part).joinpath("plugin", f"{topic}.py").is_file()
    ]
