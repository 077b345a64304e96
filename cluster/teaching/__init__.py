"""Teaching: assignments, grades, exercises and courses. The cluster works without this folder.

Start with `plugin`, which has all that teaching adds to the cluster. Each package imports only those below it
in this list:

- `plugin`: the modules that the cluster loads through `cluster.extensions`.
- `cli`: the commands, such as `grade`, `publish` and `submit`.
- `rehearsal` and `workloads`: the parts of `javacluster bench` that simulate an exam and measure grading.
- `client`: the Python client's calls for exercises and courses.
- `authoring`: makes a version of an exercise from an assignment.
- `class_grading`: grades the submissions of a class, and writes the reports.
- `assignments`: reads an assignment's folder, and verifies it with the teacher's solution.
- `exercise_server`: serves exercises and courses on a gateway, with their tables and pages.
- `scoring`: scores one submission, for `javacluster grade` and for exercises.
- `api`: the requests and responses of exercises and courses.

`migrations` converts what earlier releases have stored. Each of its modules is below the code that calls it.
"""
