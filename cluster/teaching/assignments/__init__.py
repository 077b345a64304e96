"""Reads an assignment's folder, and verifies it with the teacher's solution."""
