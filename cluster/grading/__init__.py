"""Grading: reads assignments and submissions, builds requests, scores the results and writes reports.

It does no network I/O: `steps` yields the requests, and a client sends them.
"""
