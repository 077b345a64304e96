"""Reads an assignment's folder, for `Client.grade`."""

from cluster.teaching.assignments.folder import read_assignment

__all__ = ["read_assignment"]
