"""Simulated nodes and their messages, for the tests of the protocols."""
