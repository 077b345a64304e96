"""Rehearses an exam: simulated students send the requests of the exercise's page to a gateway.

`page`, `editor`, `drafts` and `runs` do what the page's scripts do; a browser test compares them.
`scenes` has the assumptions about people.
"""
