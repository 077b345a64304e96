"""Explains what to do about an assignment that is too large for a request."""

from __future__ import annotations

from collections import Counter

from cluster.limits import MIB
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.files import FILE_MAX


def describe_data_size(assignment: Assignment) -> list[str]:
    """Return the size of the data files and the remedies; nothing if there are no data files."""
    sizes: Counter[str] = Counter()
    for file in assignment.data:
        folder, slash, name = file.paths[-1].rpartition("/")
        place = f"{folder}/" if slash else name
        sizes[file.module + place] += len(file.content)
    if not sizes:
        return []
    largest = ", ".join(f"{place} ({size / MIB:.1f} MiB)" for place, size in sizes.most_common(3))
    remedy = "grade the assignment in parts, each with some tests and only their data"
    if sizes.total() < FILE_MAX:
        remedy = f"raise the gateway's `gateway.request_bytes`, up to {FILE_MAX // MIB} MiB, or {remedy}"
    return [
        f"its data files have {sizes.total() / MIB:.1f} MiB; the largest are {largest}",
        "list those that no test reads under `leave_out` in assignment.yml",
        f"if the tests read them all, {remedy}",
    ]
