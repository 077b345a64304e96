"""The benchmarks behind the published figures, and those of the release checklist."""
