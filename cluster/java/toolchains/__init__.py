"""A worker's JDKs, each with its compiler and sandbox, and their start-up."""
