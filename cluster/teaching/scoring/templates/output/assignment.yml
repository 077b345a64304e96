---
# README.md is the statement, Sum.java the starter code, and solution/ has your solution.
title: Sum of numbers

# Each NAME.in is the input of a test, and NAME.out its expected output.
# Without NAME.out, the solution's output is expected.
# Students see the verdict of a hidden test, but not its input or why it fails.
hidden: [large]

# Each test is worth 1 point. To change that, or to scale the total:
# points: {large: 2}
# out_of: 10

# The CPU time of each test, in seconds. An endless loop may run this long.
limits:
  cpu_s: 2
