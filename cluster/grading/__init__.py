"""Grading: reads assignments and submissions, builds requests, scores the results and writes reports.

It does no network I/O: `cluster.client.grading` sends the requests.
"""
