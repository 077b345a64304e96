"""The gateway's side of jobs: one response to every request."""
