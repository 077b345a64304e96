"""Assignments, grades and exercises. Each package imports only those above it in this list.

- `scoring`: scores one submission, for `javacluster grade` and for exercises.
- `assignments`: reads an assignment's folder, and verifies it with the teacher's solution.
- `class_grading`: grades the submissions of a class, and writes the reports.
- `authoring`: makes a version of an exercise from an assignment.
- `exercise_server`: serves exercises and courses on a gateway. It imports only `scoring`.
"""
