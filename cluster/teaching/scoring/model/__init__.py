"""The model of assignments, problem packages and submissions. No file or network access."""
