"""Metadata for the fields of classes that exercises store (`published/codec.py`)."""

IGNORABLE = "ignorable"
"""Marks an attrs field without which an earlier release still grades an exercise by its own rules.

Such fields are stored in a second map, which 0.4.0 does not read. Unknown names in it are skipped.
"""
