"""The parts of a score besides the teacher's tests. Each builds ordinary jobs and scores their results."""
