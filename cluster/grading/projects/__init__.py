"""Finds the sources, tests and input/output files in a teacher's project."""
