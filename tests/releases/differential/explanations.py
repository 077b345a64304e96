"""The intended differences between the last release and the working tree. Empty the list after a release.

A row is right if the old result was wrong, or if only a message for people has changed. Otherwise fix the
product. Make `features` and `line` as narrow as the difference allows: a wide row hides the next regression.
"""

from tests.releases.differential.comparison import Explanation

EXPLANATIONS: tuple[Explanation, ...] = (
    Explanation(
        "", r"^[\w -]+ stderr: \+ sending \S.* \(.*\)$", "Commands announce the files that they add."
    ),
    Explanation(
        "run+own-fallback",
        r"^run stderr: \+ hint: The program ran without a screen, ",
        "A hint says when a screen is withheld.",
    ),
    Explanation(
        "run+found-data+empty-folder", r"^run stdout: (- 1|\+ 0)$", "An empty folder had the file `.keep`."
    ),
    Explanation(
        "run+found-data",
        r"^run (stderr: - saved saved/data/[bc]\.txt$|file saved/data/[bc]\.txt: - )",
        "A folder that the program never opens was sent, and saved as its result.",
    ),
    Explanation(
        "run+eclipse+overwritten+save-files",
        r"^run (stderr: \+ saved saved/written\.txt$|file saved/written\.txt: \+ written )",
        "A written file was not saved if a file among the sources had the same name and content.",
    ),
)
