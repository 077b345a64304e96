"""Stand-ins for other bubblewraps: they refuse what those refuse, and otherwise execute the real one."""

from __future__ import annotations

import shutil
from collections.abc import Mapping
from pathlib import Path

OLD = {
    "--clearenv": "bwrap: Unknown option --clearenv",
    "--size": "bwrap: Unknown option --size",
}
"""Refusal of version 0.4.1, which RHEL 9 has."""
CONTAINED = {"--hostname": "bwrap: Can't set hostname to localhost: Operation not permitted"}
"""Refusal of any version in a container that has only its engine's usual rights."""
FORBIDDEN = {"--unshare-all": "bwrap: setting up uid map: Permission denied"}
"""Refusal of any version on Ubuntu 24.04 without an AppArmor profile for it."""


def stand_in(directory: Path, refused: Mapping[str, str], version: str = "0.12.0") -> Path:
    """Make a `bwrap` in this directory that answers some options with an error."""
    cases = "".join(f"    {option}) echo {text!r} >&2; exit 1 ;;\n" for option, text in refused.items())
    made = directory / "bwrap"
    made.write_text(
        f"#!/bin/sh\n[ \"$*\" = --version ] && echo 'bubblewrap {version}' && exit\n"
        f"for word; do\n  case $word in\n    --) break ;;\n{cases}  esac\ndone\n"
        f'exec {shutil.which("bwrap")} "$@"\n'
    )
    made.chmod(0o755)
    return made
