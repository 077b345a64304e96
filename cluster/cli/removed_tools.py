"""The names of removed benchmarks, each with the message that refuses it and names its replacement."""


def _describe_script(name: str) -> str:
    return f"Run `python -m tests.manual.benchmarks.{name}` in a clone of the repository."


REMOVED_COMMANDS = {
    **{name: _describe_script(name) for name in ("soak", "pressure")},
    "capacity": f"{_describe_script('capacity')} For --http, run `python -m tests.manual.request_rates`.",
}

REMOVED_PARTS = {
    **dict.fromkeys(("compute", "tests"), "Pass --part workloads."),
    **{
        name: _describe_script(name)
        for name in ("java", "assist", "dialogues", "failover", "growth", "saturation")
    },
    "jdks": "Pass --part workloads --jdk DIRECTORY.",
    "survival": _describe_script("failover"),
    "starvation": "Run `javacluster drill --faults starvation`.",
    "jars": "The closest measurement is --part workloads.",
    "calls": "The closest measurement is --part workloads.",
}
"""The former choices of `bench --part`."""

REMOVED_BENCH_OPTIONS = {
    **dict.fromkeys(("--kills", "--loss", "--peers"), _describe_script("failover")),
    "--waiting": _describe_script("dialogues"),
    "--workers": _describe_script("growth"),
}
