"""Finds uses in bytecode, in a job of its own, if a gateway or a worker is of release 0.4.0 or earlier.

`code_rules.py` and `faulty/verification.py` use this package for results without `uses`. Delete it when those
releases need no longer share a cluster with the current one.
"""
