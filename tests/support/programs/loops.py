"""An endless loop for tests that need a program to occupy a slot, or to reach its time limit."""

UNPROVABLE_LOOP = "while (System.nanoTime() != 0) { }"
"""Computes until a limit ends it. A cluster ends a loop such as `while (true) { }` at once, but a clock could
end this one."""
