"""The public names of students' drafts, at the import path that the manual shows."""

from cluster.teaching.api.drafts import *  # noqa: F403
