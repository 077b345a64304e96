"""Grades a class on the teacher's computer: finds the submissions, scores each, and writes the reports."""
