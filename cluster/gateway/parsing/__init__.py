"""Parses and validates HTTP requests, and turns them into programs."""
