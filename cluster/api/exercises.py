"""The public names of exercises, at the import path that the manual shows."""

from cluster.teaching.api.exercises import *  # noqa: F403
