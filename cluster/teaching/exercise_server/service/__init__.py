"""The rules of exercises, and the queue that grades attempts and records grades.

- `standings.py` reads a grade's inputs, and resolves the version and rules of student, course and exercise.
- `recorder.py` stores a changed grade with its cause.
- `disclosure.py` decides what a student learns of attempts, grades and marks.
- `regrading.py` is the pure effect of a regrade on one student, for the preview and for the change.
- `preview.py` compares the state before and after a change.
- `teachers.py` checks a token or a teacher's link, and limits the request to its exercise and course.
"""
