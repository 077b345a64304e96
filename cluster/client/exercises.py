"""The public names of a student's client, at the import path that the manual shows."""

from cluster.teaching.client.exercises import *  # noqa: F403
