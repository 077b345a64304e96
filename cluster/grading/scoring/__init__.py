"""Builds the requests for a submission, and scores their results. No file or network access."""
