"""The public names of changes to a class list, at the import path that the manual shows."""

from cluster.teaching.api.class_changes import *  # noqa: F403
