"""The public names of courses and their grades, at the import path that the manual shows."""

from cluster.teaching.api.gradebook import *  # noqa: F403
