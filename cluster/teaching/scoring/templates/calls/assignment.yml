---
# README.md is the statement, Words.java the starter code, and solution/ has your solution.
title: Count the vowels

# Each call is a test. It must return or throw the same as with the solution.
# The tests are named `call 1`, `call 2` and so on.
calls:
  - Words.countVowels("banana")
  - Words.countVowels("rhythm")
  - Words.countVowels("Audio Unit")

# Students see the verdict of a hidden test, but not its call or why it fails.
hidden: [call 3]

# Each test is worth 1 point. To change that, or to scale the total:
# points: {call 3: 2}
# out_of: 10

# The CPU time of each test, in seconds. An endless loop may run this long.
limits:
  cpu_s: 2
