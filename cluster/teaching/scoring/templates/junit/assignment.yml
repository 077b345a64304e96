---
# README.md is the statement, Counter.java the starter code, and solution/ has your solution.
title: A counter

# Each method with @Test in CounterTest.java is a test. Students do not get that file.
# They see the verdict of a hidden test, but not why it fails.
hidden: [decrementAtZeroIsRefused]

# Each test is worth 1 point. To change that, or to scale the total:
# points: {decrementAtZeroIsRefused: 2}
# out_of: 10

# The CPU time of each test, in seconds. An endless loop may run this long.
limits:
  cpu_s: 5
