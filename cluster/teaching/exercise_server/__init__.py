"""Exercises: published assignments that students submit to, and that the gateway grades at once."""
