"""Measures whether the restrictions of grading cost a submission points.

Grading forbids APIs, withholds files, makes data read-only, and uses the teacher's version of some classes.
The *plain run* has none of these restrictions, as if the teacher ran `javac` and JUnit by hand. It is
sandboxed like every run, and never has the solution.

A cheat can forge the points of a plain run, and read every secret in it. These points are therefore evidence
for the teacher, and never a grade.

| module | job |
| --- | --- |
| `model.restrictions` | the types |
| `touches` | lists the restrictions that may have affected a run |
| `trials` | builds the requests of a run without some restrictions |
| `comparison` | decides which trials run, and finds the restrictions that cost points |
| `questions` | turns the findings into doubts, and reads the teacher's answers |
| `submissions`, `reference` | apply all that to a submission, and to the teacher's solution |
"""
