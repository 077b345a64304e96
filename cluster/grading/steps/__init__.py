"""The steps of a grading, which a client performs: run the jobs, and cache their results."""
