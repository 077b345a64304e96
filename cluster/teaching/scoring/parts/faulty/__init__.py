"""Grades the tests that students write, by the faulty versions of the solution that they catch."""
