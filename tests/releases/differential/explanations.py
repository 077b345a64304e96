"""The intended differences between the last release and the working tree. Empty the list after a release.

A row is right if the old result was wrong, or if only a message for people has changed. Otherwise fix the
product. Make `features` and `line` as narrow as the difference allows: a wide row hides the next regression.
"""

from tests.releases.differential.comparison import Explanation

EXPLANATIONS: tuple[Explanation, ...] = (
    Explanation(
        "exercise",
        r"^publish stdout: \+ The starter code earns [\d.]+ of [\d.]+ points",
        "The teacher sees whether the starter code has a part of the solution.",
    ),
    Explanation(
        "assignment+folders",
        r"^check stdout: ",
        "`grade --check` prints one screen for people. Its lists are behind `--verbose`, and in `--json`.",
    ),
    Explanation(
        "assignment",
        r"^grade stdout: [-+]   (students write|provided|provided if missing|libraries|data|decided by .*): ",
        "`grade` names only the files that students write. `--verbose` has the roles of all files.",
    ),
)
