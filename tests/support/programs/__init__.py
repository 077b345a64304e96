"""Java programs that several tests run."""
