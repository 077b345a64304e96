"""The workloads of `javacluster bench` that grade: an exercise, and `grade` of a class."""
