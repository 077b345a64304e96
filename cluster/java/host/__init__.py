"""The worker's host: its packages, libraries and transient errors."""
