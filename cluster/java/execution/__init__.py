"""Executes one job: compilation, then a run for each input."""
