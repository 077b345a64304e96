"""Assignments, exercises and learning platforms for the tests of teaching."""
