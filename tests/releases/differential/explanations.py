"""The intended differences between the last release and the working tree. Empty the list after a release.

A row is right if the old result was wrong, or if only a message for people has changed. Otherwise fix the
product. Make `features` and `line` as narrow as the difference allows: a wide row hides the next regression.
"""

from tests.releases.differential.comparison import Explanation

EXPLANATIONS: tuple[Explanation, ...] = (
    Explanation(
        "",
        r"stderr: \+ checking the tests( with the solution)?$",
        "`publish` says when its longest step begins",
    ),
    Explanation(
        "mcp+run_java+throws",
        r"^response body: [-+] .*the end\. (It|The exception in standard error) was thrown at ",
        "the summary names the exception that it locates",
    ),
    Explanation(
        "mcp+run_java+exits",
        r"^response body: [-+] .*The program (ended|failed) with exit code 3",
        "the summary no longer recognises an exit by the run's message",
    ),
    Explanation(
        "assignment",
        r"^check stdout: (- README\.md +ignored +a document or build file|\+ README\.md +statement)$",
        "README.md was listed as ignored, but `publish` makes it the statement",
    ),
    Explanation(
        "assignment",
        r"^check stdout: [-+] (FILE +ROLE +REASON|\S+ +(student +the solution has another version"
        r"|provided +the solution does not have it|ignored +a document or build file))$",
        "the role `statement` widens its column",
    ),
    Explanation(
        "assignment",
        r"^(check|publish) stderr: \+ (An endless loop costs about|The solution's slowest test takes) ",
        "teachers learn what a loop costs, and which limit fits",
    ),
    Explanation(
        "assignment",
        r"^(grade|publish) stderr: \+ resolving dependencies with Maven$",
        "the start of Maven is announced, as by `run`",
    ),
    Explanation(
        "assignment",
        r"(stderr|report\.html): [-+] (warning: |<li>)wrong tests cost nothing, ",
        "the offered setting dropped the teacher's other entries under `faulty`",
    ),
    Explanation(
        "assignment",
        r"^links stderr: \+ warning: These links have the address 127\.0\.0\.1,",
        "students can't open such links",
    ),
    Explanation(
        "assignment",
        r"^grade file results/report\.html: [-+] (<meta content=\"default-src 'none'; style-src |dialog |\}$"
        r"|select, input, |/\* Forced colours |@media \(forced-colors"
        r"|  (--field:|input, |mark |\.icon |button\.plain|:is\())",
        "the report has the pages' style sheet, which supports zoom and forced colours",
    ),
    Explanation(
        "assignment",
        r"^(attempt \w+ body: \+ \.result\.tests\[\d+\]\.title|view body: \+ \.language) = ",
        "new fields: a test's title, and the statement's language",
    ),
    Explanation(
        "runtimes", r"^response body: \+ \.preparations = \[\]$", "a new field: the JDKs being prepared"
    ),
)
