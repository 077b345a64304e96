"""The names that the files of a submission may have. `submit` imports this without the grader."""

from __future__ import annotations

from cluster.teaching.scoring.files.contents import is_valid_path
from cluster.teaching.scoring.files.trees import is_archive, is_other_archive


def is_submittable(name: str) -> bool:
    """Whether a submission may have a file of this name. A gateway unpacks no archives for students."""
    is_relative = {"", ".", ".."}.isdisjoint(name.split("/"))
    return is_relative and is_valid_path(name) and not is_archive(name) and not is_other_archive(name)
