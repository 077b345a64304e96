"""Compares what programs do on a cluster with what they do under plain `javac` and `java`."""
