"""Reads a course's own grading files: GitHub Classroom's commands, and inputs and outputs."""
