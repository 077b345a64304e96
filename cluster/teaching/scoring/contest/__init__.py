"""Judges a submission with a contest problem: its requests, validators and scoring."""
