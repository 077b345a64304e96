"""The examples at the end of the commands' help."""

from __future__ import annotations

EXAMPLES = {
    "run": (
        "Main.java",
        "Main.java -- first second",
        "--stdin input.txt --limit wall_s=2 Main.java",
    ),
    "test": ("", "--tests CalcTest#adds", "--watch my-project"),
    "grade": ("--check week1", "week1 submissions.zip", "week1 submissions.zip --grades class.csv"),
    "runtimes": ("--gateway https://java.example.org",),
    "mcp": ("my-project",),
    "new": ("output week1", "junit week2"),
    "publish": (
        "week1 --practice",
        "week1 --attempts 3 --deadline '2030-02-01 23:59 Europe/Berlin'",
        "week1 --course cs101 --dry-run",
    ),
    "submit": ("'LINK'", "'LINK' Main.java --dry-run"),
    "exercises": ("list", "links week1 class.csv", "students week1"),
    "exercises links": ("week1 class.csv --output links.csv",),
    "exercises students": ("week1", "week1 --output grades.csv", "week1 --student s1001"),
    "exercises change": ("week1 --attempts 5 --dry-run", "week1 --student s1001 --points 7.5"),
    "exercises regrade": ("week1 --keep-higher",),
    "exercises export": ("week1 week1-export",),
    "exercises offer": ("week1 week2",),
    "exercises open": ("week1 --hours 2",),
    "courses": ("list", "links cs101 class.csv", "grades cs101"),
    "courses add": ("cs101 week1",),
    "courses links": ("cs101 class.csv --output links.csv",),
    "courses grades": ("cs101 --output grades.csv",),
    "courses copy": ("cs101 cs101-next --days 364 --zone Europe/Berlin --dry-run",),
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
    "keys transfer": ("--to cs101", "--from cs100 --to cs101"),
    "backup": ("monday.backup",),
    "restore": ("monday.backup",),
    "schema": ("assignment.yml", "node.yml"),
    "help": ("run", "exercises links"),
}
"""The arguments of each example, by the words that select its command."""


def write_examples(command: str) -> str | None:
    """Return the last section of a command's help; None if it has no examples."""
    lines = [f"  javacluster {command} {each}".rstrip() for each in EXAMPLES.get(command, ())]
    # Click does not wrap a paragraph that begins with a backspace.
    return "\n".join(["\b", "Examples:", *lines]) if lines else None
