"""The checker for the comparisons of a `Launch`.

It runs in a sandbox, where the time limit bounds a regular expression that backtracks.
"""

from __future__ import annotations

import attrs

from cluster.api.schemas import HelperAsked
from cluster.teaching.scoring.model.scheme import Launch

_SOURCE = """import java.nio.file.*;
import java.util.Arrays;
import java.util.regex.Pattern;

public class OutputChecker {
    static String show(String text) {
        String start = text.length() > 150 ? text.substring(0, 150) + "..." : text;
        return '"' + start.replace("\\r", "\\\\r").replace("\\n", "\\\\n") + '"';
    }

    public static void main(String[] files) throws Exception {
        byte[] printed = Files.readAllBytes(Paths.get("output.txt"));
        for (int i = 0; i < printed.length; i++) {
            if (%(lower_case)s && printed[i] >= 'A' && printed[i] <= 'Z') printed[i] += 'a' - 'A';
        }
        byte[] answer = Files.readAllBytes(Paths.get("answer.txt"));
        String whole = new String(printed, "UTF-8"), expected = new String(answer, "UTF-8");
        String output = whole.replace("\\r\\n", "\\n").trim();
        if (%(condition)s) return;
        System.err.println("expected %(wording)s" + show(expected) + ", got " + show(%(shown)s));
        System.exit(1);
    }
}
"""


@attrs.frozen
class _Rule:
    """A comparison: the Java condition for a pass, and the wording and variable of a failure's message."""

    condition: str
    wording: str = ""
    shown: str = "output"


_RULES = {
    "identical": _Rule("Arrays.equals(printed, answer)", shown="whole"),
    "exact": _Rule("output.equals(expected)"),
    "contains": _Rule("output.contains(expected)", wording="output that contains "),
    "regex": _Rule("Pattern.compile(expected).matcher(output).find()", wording="output that matches "),
}


def create_checker(launch: Launch) -> HelperAsked:
    """Return the checker that judges the program's output."""
    fields = attrs.asdict(_RULES[launch.comparison])
    fields["lower_case"] = "true" if launch.lower_case else "false"
    return HelperAsked(files={"OutputChecker.java": _SOURCE % fields})
