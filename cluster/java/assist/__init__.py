"""Diagnostics and completion for editors."""
