"""Shards a program's tests across workers, and merges the results."""
