"""The examples at the end of the commands' help."""

from __future__ import annotations

from cluster.extensions import load_plugins

EXAMPLES: dict[str, tuple[str, ...]] = {
    "run": (
        "Main.java",
        "Main.java -- first second",
        "--stdin input.txt --limit wall_s=2 Main.java",
    ),
    "test": ("", "--tests CalcTest#adds", "--watch my-project"),
    "runtimes": ("--gateway https://java.example.org",),
    "mcp": ("my-project",),
    "up": ("", "--peers 1", "--set work.slots=2"),
    "status": ("--watch", "--check --gateway https://java.example.org"),
    "logs": ("--follow", "2 --verbose -n 200"),
    "kill": ("leader", "2 --signal TERM"),
    "start": ("", "2"),
    "down": ("", "--directory ../.javacluster"),
    "install-jdk": ("21",),
    "doctor": ("", "--config /etc/javacluster/node.yml"),
    "keys": ("token cs101", "list"),
    "keys token": ("cs101 --file tokens.yml",),
    "drain": ("2", "2 --undo"),
    "voters set": ("1,2,4",),
    "backup": ("monday.backup",),
    "restore": ("monday.backup",),
    "schema": ("node.yml",),
    "help": ("run",),
}
"""The arguments of each example, by the words that select its command."""

for _plugin in load_plugins("commands"):
    EXAMPLES |= {name: (*EXAMPLES.get(name, ()), *added) for name, added in _plugin.EXAMPLES.items()}


def write_examples(command: str) -> str | None:
    """Return the last section of a command's help; None if it has no examples."""
    lines = [f"  javacluster {command} {each}".rstrip() for each in EXAMPLES.get(command, ())]
    # Click does not wrap a paragraph that begins with a backspace.
    return "\n".join(["\b", "Examples:", *lines]) if lines else None
