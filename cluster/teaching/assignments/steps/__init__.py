"""The steps that prepare and verify an assignment.

`class_grading.grader` performs them in this order:

1. `environment`: chooses the JDK, the libraries and the build's options.
2. `solution_outputs`: settles the files and the expected outputs of input/output tests.
3. `trust`: infers the classes that submissions may use and replace.
   `data_needs` then traces a run of the solution, to decide who gets each data file.
4. `verification`: runs the teacher's programs, and builds the rubric.
5. `idle_program`: finds the tests that an empty `main` passes.
6. `cluster.teaching.scoring.parts.submission_grader`: grades each submission.

A function that returns `Rounds` runs programs on the cluster: call it with `yield from`. A step refuses an
assignment by raising `ConfigError`, and warns by returning it with further `warnings`.
"""
