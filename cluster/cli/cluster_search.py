"""Finds the local cluster from a subfolder, and advises a command that has found none."""

from __future__ import annotations

import os
import shlex
from pathlib import Path

import click

from cluster.cli.systems import LINUX, system
from cluster.extensions import load_plugins

DIRECTORY = Path(".javacluster")
"""The default of `--directory`."""

SEARCHING_COMMANDS = {"run", "test", "runtimes", "status", "logs", "start", "backup", "voters"}
"""The commands that may use a parent folder's cluster.

Those that stop or delete something must not. `up`, `doctor` and `mcp` need no cluster in the current folder,
so a search would change their meaning.
"""

for _plugin in load_plugins("commands"):
    SEARCHING_COMMANDS |= _plugin.SEARCHING_COMMANDS


def name_command(ctx: click.Context) -> str:
    """Return the words that select a command, such as `keys list`."""
    return f"{name_command(ctx.parent)} {ctx.command.name}".lstrip() if ctx.parent else ""


def choose_directory(ctx: click.Context) -> Path:
    """Return the cluster's directory for a command without `--directory`."""
    return (find_in_parents() if name_command(ctx) in SEARCHING_COMMANDS else None) or DIRECTORY


def find_in_parents() -> Path | None:
    """Return the nearest cluster above the current folder, if that folder has none.

    Whoever owns a cluster's directory chooses the gateway that gets the user's token and files. So another
    user's directory ends the search.
    """
    if system() not in LINUX or os.path.lexists(DIRECTORY):
        return None
    try:
        for folder in Path.cwd().parents:
            directory = folder / DIRECTORY
            if directory.is_dir():
                owners = {folder.stat().st_uid, directory.lstat().st_uid, directory.stat().st_uid}
                return directory if owners == {os.geteuid()} else None
    except OSError:  # the current folder is deleted, or a parent is closed to this user
        return None
    return None


def advise_of_parent(directory: Path) -> str:
    """Return how to name the cluster that a command has not searched for; empty if there is none."""
    found = find_in_parents() if directory == DIRECTORY else None
    return (
        f"to use the cluster of a parent folder, pass --directory {shlex.quote(str(found))}" if found else ""
    )
