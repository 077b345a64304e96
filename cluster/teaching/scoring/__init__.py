"""Scores one submission against a verified assignment, for `javacluster grade` and for exercises.

`gradebook` has the rules that turn attempts into grades.
The package does no network I/O: it yields the requests, and a client or the gateway sends them.
"""
