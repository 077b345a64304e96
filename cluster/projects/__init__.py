"""Java projects on the client, as `run`, `test` and `grade` read them. Build files are never run.

- `maven/pom.py`, `gradle/script.py`: what a build file says, with parents, profiles and constants resolved
- `build.py`: its layout, dependencies, test settings and Checkstyle. Each is a query in `maven/` or `gradle/`
- `recognition.py`, `layout.py`, `model.py`: the kind of a project, the purpose of each path, and its modules
- `resolver.py`: the jars of dependencies, from Maven
- `plan.py`: the JDK, the JVM's options, the limits, and the tests that a build runs
- `junit_report.py`: results as JUnit XML
"""
