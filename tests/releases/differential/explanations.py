"""The intended differences between the last release and the working tree. Empty the list after a release.

A row is right if the old result was wrong, or if only a message for people has changed. Otherwise fix the
product. Make `features` and `line` as narrow as the difference allows: a wide row hides the next regression.
"""

from tests.releases.differential.comparison import Explanation

EXPLANATIONS: tuple[Explanation, ...] = (
    Explanation(
        "assignment",
        r"^grade file results/(moodle|canvas)\.csv: - ",
        "without the platform's list, an import file had a guessed scale, and replaced manual grades",
    ),
    Explanation(
        "assignment+folders+protected",
        r"^grade (status: (- 0|\+ 78)$|stdout: [-+] dee |file results/(dee/|results\.csv: [-+] dee,))",
        "a forbidden use gave a silent zero, and is now a doubt",
    ),
    Explanation(
        "assignment+exercise+protected",
        r"^((submit|attempt) dee |students (status: (- 0|\+ 78)$|stdout: [-+] dee )"
        r"|view body: [-+] \.(attempts|grade|history|in_doubt))",
        "a forbidden use cost an attempt and all points, and can now be corrected",
    ),
    Explanation(
        "assignment+style",
        r"^grade stdout: -   data: checkstyle\.xml$",
        "programs got a file that no test needs",
    ),
    Explanation(
        "assignment+exercise",
        r"^publish stdout: [-+] Nobody can open it yet: ",
        "a learning platform reaches only the exercises that were offered to it",
    ),
    Explanation(
        "assignment+exercise", r"^view body: \+ \.rules\.release = null$", "sealed exercises add a field"
    ),
    Explanation(
        "",
        r"^response body: \+ (\.result)?\.unit_tests\[\d\]\.invocations(_passed)? = ",
        "points for each invocation add two fields",
    ),
    Explanation("v1", r'^response body: \+ \.code = "unknown_field"$', "problems have a code"),
    Explanation(
        "mcp+tools",
        r"^response body: [-+] \.result\.tools\[1\]\.inputSchema\.properties\.protected\.",
        "a program could forge its results by default",
    ),
    Explanation(
        "test+junit4",
        r'^test file report\.xml: [-+] +<testcase classname="shop\.CalcTest" name="two" '
        r"|^test stdout: [-+] FAILED  shop\.OldTest: 1 of 3 tests passed, 1 failed, 1 skipped ",
        "a module's classes share a JVM, as with Maven, and both reports have the order of their run",
    ),
    Explanation(
        "run+output-limit",
        r"^run stderr: [-+] output_limit: standard output is longer than (1024 bytes|1\.0 KiB)$",
        "all messages write sizes alike",
    ),
)
