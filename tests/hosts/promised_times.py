"""The recovery times that the manual promises. A miss fails its scenario at the end, and stops no test."""

missed: list[str] = []


def check(what: str, seconds: float, limit_s: float) -> None:
    if seconds >= limit_s:
        missed.append(f"{what}: {seconds:.1f} s, and the limit is {limit_s} s")
