"""Builds the requests for a submission, runs them as jobs, and caches their results.

Read in this order:

1. `task`: the jobs that one submission needs.
2. `requests`, `case_tasks`: their files and options. `modules` repeats that for each module of a project.
3. `visible_part`: how hidden tests are kept out of feedback.
4. `rounds`, `job_queue`: how tasks run, and when one is retried.
5. `task_results`: which results are cached.
"""
