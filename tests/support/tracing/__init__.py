"""Traced programs, and the references that their steps are compared with."""
