"""Bounded reading of untrusted zip files and folders."""
