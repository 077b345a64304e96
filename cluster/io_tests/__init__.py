"""Tests by input and output: a program gets `1.in`, and must print `1.out`.

`javacluster test` and grading both use these modules, so that a test has the same result in each.

- `case_files.py`: which files are the inputs and outputs of tests
- `requests.py`: a test in the form that a gateway accepts
- `outputs.py`: the text of an output, also if an old editor has saved it
- `scanners.py`, `dialogs.py`: why a program that works at home fails in a test
"""
