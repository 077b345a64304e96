"""The only differences from earlier releases that the compatibility tests accept.

Add a row only if the earlier result was wrong. If it was right, fix the product.
"""

import re

import attrs


@attrs.frozen
class Failure:
    """One line of a failure; `case` is a page, an old test, or `surface`."""

    case: str
    line: str


@attrs.frozen
class Correction:
    """A failure that is expected in these releases; `line` is a regular expression."""

    releases: tuple[str, ...]
    case: str
    line: str
    wrong_result: str
    needs_several_jdks: bool = False

    def explains(self, failure):
        return failure.case == self.case and re.search(self.line, failure.line) is not None


def name_old_page(name):
    """Return the path of a release's page. Written out, it would count as a citation of today's manual."""
    return f"docs/{name}.md"


STATUSES = "test_statuses.py::test_every_endpoint_right_and_wrong"
JUDGE0_VERSION = "Judge0's version was 1.13.1, in which its clients do not find language 91."
UNANNOUNCED = "`run` and `test` sent files that the command line did not name, without saying so."
BREAKING_ADDITION = (
    "test_run_dependencies.py::test_an_addition_that_breaks_the_program_is_left_out_with_a_warning"
)
WARNING_AFTER_LIST = r"^assert False .* = .sending List.java \(\d+ B\)\\nwarning: ran without further sources"

CORRECTIONS = (
    Correction(
        ("0.1.0",),
        "test_commands.py::test_status_is_plain_in_a_pipe",
        r"^assert \['id', 'role', 'state', 'status', 'epoch', 'pid', 'slots', 'java', 'libraries'\] ==",
        "`status` did not show the nodes' JDKs and libraries. The earlier columns keep their places.",
    ),
    Correction(
        ("0.1.0",),
        "test_drop_in.py::test_judge0s_own_client_gets_judge0s_statuses",
        r"^assert '1.14.0' == '1.13.1'",
        JUDGE0_VERSION,
    ),
    Correction(("0.1.0",), STATUSES, r"^/version : 200 instead of 200; \[\]; 1.14.0$", JUDGE0_VERSION),
    Correction(
        ("0.1.0",),
        STATUSES,
        r"^/compileandrun .* class A \{: 400 instead of 400; \[\]; A.java:1"
        r"|^(A.java:1: error: reached end of file while parsing|class A \{|\^|1 error)$",
        "A compile error in `class A` was reported in Main.java, a file that the request did not have.",
    ),
    Correction(
        ("0.1.0", "0.2.1"),
        STATUSES,
        r"^/v1/run .* \{\}: 422 instead of 422; \[\]; .*at least one of `source` and `files`",
        "The error asked for exactly one of `source` and `files`, but a request may now have both.",
    ),
    Correction(
        ("0.1.0",),
        STATUSES,
        r"^/v1/jobs -H Authorization: Bearer \S+: 200 instead of 405",
        "`GET /v1/jobs` was refused; it now lists the jobs.",
    ),
    Correction(
        ("0.2.1",),
        STATUSES,
        r"^/v1/files/\w+ .* -X DELETE: 200 instead of 405",
        "`DELETE /v1/files/SHA256` was refused; it now deletes the upload.",
    ),
    Correction(
        ("0.2.1",),
        "test_drop_in.py::test_judge0s_own_client_gets_judge0s_statuses",
        r"^assert \[62, 91, 89(, 10\d\d)+\] == \[62, 91, 89\]",
        "Judge0's languages did not offer each of the host's JDKs. The earlier numbers stay.",
        needs_several_jdks=True,
    ),
    Correction(
        ("0.3.0",),
        "test_grading_projects.py::test_a_results_folder_of_release_0_2_1_opens_and_is_regraded",
        r"^assert \{'Ann Lee': '10', 'Bo Kim': '0'\} == \{'Ann Lee': '10', 'Bo Kim': '10'\}",
        "`assert` was off in unit tests, so the `grade` of 0.2.1 gave a wrong submission full marks.",
    ),
    Correction(
        ("0.4.0",),
        "test_grading_protection.py::test_an_exam_refuses_reflection_and_keeps_hidden_tests_out_of_feedback",
        r"^assert 'unverified: java.lang.Class.forName \(Calc.java:2\)' in ",
        "A forbidden use cost all points, even if no test reached it. Only the tests that reach it fail.",
    ),
    Correction(
        ("0.5.0",),
        "test_grading_protection.py::test_a_strict_assignment_trusts_no_jar_unasked",
        r"^Regex pattern did not match|^Expected regex: '`trusted: "
        r"|^Actual message: 'strict tests trust nothing unasked.*trusted: \[course.Used\]'$",
        "`strict` named one missing setting at a time. One refusal now lists all, as YAML without quotes.",
    ),
    Correction(
        ("0.3.0", "0.7.0"),
        "test_run_dependencies.py::test_a_coordinate_and_a_build_file_bring_a_library",
        r"^assert \('txt', 'resolving dependencies with Maven\\nsending \S+commons-io[^\\]*\\n'\) ==",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_interactive.py::test_a_program_without_input_is_cached_and_finds_its_neighbour",
        r"^(sending Main.java \(80 B\)|123|ok, node 1\b.*)$",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_output_files.py::test_a_refusal_names_the_remedy[ignored]",
        r"DID NOT RAISE",
        "A file that `leave_out` names was refused as missing, although the solution can do without it.",
    ),
    Correction(("0.7.0",), f"{BREAKING_ADDITION}[unrelated source]", WARNING_AFTER_LIST, UNANNOUNCED),
    Correction(("0.7.0",), f"{BREAKING_ADDITION}[broken source]", WARNING_AFTER_LIST, UNANNOUNCED),
    Correction(
        ("0.7.0",),
        "test_run_dependencies.py::test_a_source_beside_the_program_shadows_a_wildcard_import",
        r"^assert \('own', 'sending Stack.java \(58 B\)\\n'\) ==",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_run_dependencies.py::test_the_first_error_is_shown_if_the_named_files_do_not_compile_alone",
        r"^assert \(1, 'sending Dog.java \(23 B\)\\nDog.java:1'\) ==",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_run_projects.py::test_a_corrupt_library_of_the_project_is_left_out_with_a_warning",
        r"^assert \('jar', 'sending lib/broken.jar ",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_terminal.py::test_file_selects_its_tests_which_get_the_properties_of_the_build",
        r"^assert 'CalcTest' not in '(sending [^\\]*\\n)+(?!.*CalcTest)",
        UNANNOUNCED,
    ),
    Correction(
        ("0.7.0",),
        "test_terminal.py::test_run_shows_progress_and_says_that_all_tests_passed",
        r"^assert \(0, '', '(sending [^\\]*\\n)+2 of 2 tests passed\\n'\) ==",
        UNANNOUNCED,
    ),
    Correction(
        ("0.9.0",),
        name_old_page("teach/assignments"),
        r"^not printed: (FILE +ROLE|README\.md +ignored|pom\.xml +ignored|src/main/java/shop/\w+\.java) ",
        "`grade --check` called README.md ignored, but it is the statement. That word widens the column.",
    ),
)


def compare_failures(version, cases, failures, corrections=CORRECTIONS, *, several_jdks=False):
    """Return the failures that no row explains, and the rows for these cases that explain no failure."""
    rows = [row for row in corrections if version in row.releases and row.case.partition("[")[0] in cases]
    rows = [row for row in rows if several_jdks or not row.needs_several_jdks]
    unexplained = [failure for failure in failures if not any(row.explains(failure) for row in rows)]
    unused = [row for row in rows if not any(map(row.explains, failures))]
    return [
        *(f"{version} {failure.case}: {failure.line}" for failure in unexplained),
        *(f"{version} {row.case} no longer fails with {row.line!r}: remove the exception" for row in unused),
    ]
