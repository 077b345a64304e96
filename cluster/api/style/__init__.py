"""The form of a style job, which a grader builds and a worker may run in a warm JVM."""
