"""The catalogue of doubts: a code for each kind, and the entry that the manual shows for it.

Each docstring has three paragraphs: what the doubt means, "Example:" and "Answers:". Teachers search the
manual for the codes, so a code keeps its meaning.
"""

SOLUTION_FAILS = "solution_fails"
"""Your solution loses points, so right submissions may lose them too.

Example: the solution fails `withdrawsAll`, or uses a class that one of your `rules` forbids.

Answers: correct the solution or the test, apply the setting that the doubt names, or confirm that the tests
are right.
"""

UNRELIABLE_OUTPUT = "unreliable_output"
"""Your solution defines an expected output that a right submission may not have.

Example: the solution prints a random number, or crashes in the call `Names.first("")`.

Answers: correct the solution or the test, give the test no points, or confirm the output.
"""

FREE_POINTS = "free_points"
"""Students would get points without doing the work.

Example: a program that does nothing passes a test, or the starter code already earns most points.

Answers: correct the test or the starter code, give the test no points, or confirm that you mean it.
"""

UNCLEAR_TEST_FILE = "unclear_test_file"
"""A file looks like a part of an input/output test, and its name does not tell which part.

Example: `input.txt` lies beside `1.in` and `1.out`, and has no expected output.

Answers: rename the file, list it under `inputs`, or confirm how it is used now.
"""

UNCLEAR_MAIN = "unclear_main"
"""Input/output tests could start more than one class.

Example: the starter code has `Sum` with a `main`, and your solution has `Largest`.

Answers: name the class with `main_class`, or rename or leave out the other class.
"""

SKIPPED_TESTS = "skipped_tests"
"""Your project skips some tests, and only you know whether they count.

Example: Maven does not run `BankChecks`, because its name does not end with `Test`.

Answers: count the tests, or grade without them.
"""

UNCLEAR_TEST_NAME = "unclear_test_name"
"""Points are given by a name that fits no test, or several tests.

Example: `points: {withdraw: 3}`, and the test is called `withdraws`.

Answers: correct the name, or remove its entry.
"""

OTHER_GRADER = "other_grader"
"""The folder has tests or points for another grader, which are not applied.

Example: a test has `@Score(3)`, or GitHub Classroom gives points for a script.

Answers: take the points over with `points` or `groups`, or grade without them.
"""

MISSING_LIBRARY = "missing_library"
"""The tests or a submission need a library or a version of Java that the cluster lacks.

Example: a test imports `com.google.gson`, and no build file declares it.

Answers: put the jar into `lib`, list it under `dependencies`, or grade without the part that needs it.
"""

GUESSED_ENCODING = "guessed_encoding"
"""A source is not UTF-8, and the guessed letters may decide a test.

Example: a student saved `"Größe"` in an editor with another encoding, and the test of that text fails.

Answers: save the source as UTF-8, or confirm that the letters are right.
"""

FAULTY_VERSION = "faulty_version"
"""One of the faulty versions, which students' tests must catch, can't be used or may not be catchable.

Example: `faulty/off-by-one` does not compile.

Answers: correct the version, or grade without it.
"""

STYLE_SETTINGS = "style_settings"
"""Style has points, and Checkstyle would not give them as your build or `style` suggests.

Example: all checks have the severity `warning`, and only errors cost points.

Answers: change `style` or the build, or confirm that style is graded in this way.
"""

RULE_EVADED = "rule_evaded"
"""A submission uses an API that does the same as one that your `rules` forbid.

Example: the rule forbids `Collections.sort`, and a student calls `List.sort`.

Answers: accept the use for that student, or extend the rule so that it forbids or allows the API.
"""

UNCLEAR_STUDENT = "unclear_student"
"""A submission may belong to another student, or a folder may be no student's submission.

Example: the ID of a submission has another name in the class list, or a student seems to be called `src`.

Answers: correct the class list or the folders, or confirm the student.
"""

SEVERAL_VERSIONS = "several_versions"
"""A student has handed in several versions, and nothing shows which of them counts.

Example: the export that you named first has newer files than the export that you named last.

Answers: remove the other versions, or confirm the version that is graded.
"""

PLATFORM_GRADEBOOK = "platform_gradebook"
"""The list from Moodle or Canvas does not fit the assignment, so the import would give wrong grades.

Example: the maximum grade in Moodle is 100, and `out_of` is 10.

Answers: correct `out_of`, `title` or the platform's assignment, or confirm the difference.
"""

ATTEMPT_NOT_GRADED = "attempt_not_graded"
"""The cluster could not finish an attempt at an exercise, or its plain run, and the student was not told.

Example: the checker fails for a student's output while the tests are sealed.

Answers: regrade the attempt, or set the student's points.
"""

RESTRICTION = "restriction"
"""A submission would get more points without one of the restrictions of grading: a forbidden API, a class or
file that it may not use or change, or your version of a file in place of its own. The student may be honest,
or may be cheating, so read the lines.

Example: a student's class saves an object with `ObjectOutputStream`, and gets 4 points instead of 10.

Answers: allow that one thing, for all students or for one, or keep the lower points.
"""

RESTRICTED_SOLUTION = "restricted_solution"
"""Your solution or starter code passes more tests without one of the restrictions of grading, so right
submissions would lose points too.

Example: the task is about reflection, which protected tests forbid.

Answers: allow it, or change the solution or the tests.
"""

UNCLEAR_ROLE = "unclear_role"
"""Nothing shows whether students write a class.

Example: `Tax.java` is under both `student_files` and `provided_files`, or a submission declares `Stack`,
which the JDK has too.

Answers: list the class under `student_files`, `provided_files`, `test_files` or `submitted_classes`.
"""

EXPOSED_TESTS = "exposed_tests"
"""Students need one of your classes or jars, and could reach the tests or their answers through it.

Example: your solution uses `Store`, which uses reflection, or a jar that also has a `KilnSolution`.

Answers: move that code to a class or a jar that only the tests use, or confirm that it is harmless.
"""

UNREAD_FILES = "unread_files"
"""Some files of the assignment or of a submission were not read, and the tests may need them.

Example: the folder `data` is a symbolic link, or a submission's data files exceed the limits.

Answers: copy, move or delete files as the doubt says, or state that they are not needed.
"""

UNPROVEN_TEST = "unproven_test"
"""The assignment has no solution, so nothing shows that a test is right.

Example: no submission passes `withdrawsAll`.

Answers: add your solution, give the test no points, or confirm that the submissions are wrong.
"""

TIGHT_LIMIT = "tight_limit"
"""A test has failed at a limit or at a clock, and the cluster may be the cause.

Example: a test's own timeout is longer than the cluster allows.

Answers: raise `limits`, grade again on a less busy cluster, or confirm the failure.
"""

OUTPUT_FORM = "output_form"
"""A result is right, and fails only because of its form.

Example: a student prints `Your name?` where your solution prints `Name:`, or the tests have decimal commas.

Answers: list the `prompts`, set the `locale`, or confirm that the form matters.
"""

CHANGEABLE_FIELD = "changeable_field"
"""A submission could change a static field of yours unnoticed, and the tests may take expected values
from it.

Example: the tests fill `Rates.all`, and your solution starts threads, so a change can't be traced to either.

Answers: let the tests use their own copy, or confirm that no expected value depends on the field.
"""

EXPOSED_DATA = "exposed_data"
"""A submission could learn the content of a data file that is meant for your tests.

Example: a test opens a file whose name the submission returns, and that name could be `expected.txt`.

Answers: let the test choose the path, add a solution, or confirm that students may see the file.
"""
