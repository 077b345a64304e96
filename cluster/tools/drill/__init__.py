"""Runs a cluster under load and faults, and accounts for every request."""
