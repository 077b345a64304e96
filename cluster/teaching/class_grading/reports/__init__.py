"""The files that a grading writes for teachers, students and learning platforms."""
