"""Builds the rubric of an assignment, and scores results against it, without I/O.

| question | module |
| --- | --- |
| Which tests count, how much, and which are hidden? | `rubric`; `baseline` verifies it |
| How do results become a grade? | `scorer`, with the records and sums of `grades` |
| Which verdict does a test get? | `verdicts`; `case_review` compares outputs that workers do not |
| When does a submission get no grade in place of a zero? | `withholding` |
| What may a submission use? | `protection`, `trusted_classes`, `helper_classes`, `violations` |
| What may it replace? | `source_roles` |

A test is hidden if the setting `hidden` names it, if `@GradedTest` gives it another visibility than
`visible`, or if its `Case.is_secret`.

A `Grade` has all details of hidden tests, for the teacher. For students, `feedback.redact` leaves only name,
verdict and points. An exercise shows the rest from the time of `gradebook.change_warnings.find_reveal_time`.
While results are sealed, it shows only what `scorer.score_unsealed` gives.
The texts of visible tests come from a job without the hidden ones (`tasks.visible_part`), and so do their
verdicts (`visible_outcomes`).
"""
