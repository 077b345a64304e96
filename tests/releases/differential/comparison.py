"""Finds the differences between two records, and those that no row explains."""

import difflib
import itertools
import re

import attrs

_MEASURED = "age_s|expires_s|queue_s|seconds|wall_s|cpu_s|peak_memory_bytes|time|cpu_time|wall_time|memory"
VARIABLE = (
    (rf"(?<!limits)(?<!limits_max)(\.({_MEASURED}|execution_time)) = \"?[\d.e-]+\"?$", r"\1 = MEASURED"),
    (r"\b[0-9a-f]{20,32}(\.\d+\.\d+\.\d+\.[\w-]{32})?", "ID"),
    (r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "ID"),
    (r"\b20\d\d-\d\d-\d\d[T ]\d\d:\d\d(:[\d.]+)?", "NOW"),
    (r"\b\d+\.\d+ s\b", "SECONDS"),
    (r"(Slowest accepted: SECONDS of \S+ s) .*", r"\1 SLOWEST"),
    (r'\btime="[\d.]+"', 'time="SECONDS"'),
    (r"\bjavacluster \d+\.\d+\.\d+\b", "javacluster VERSION"),
)
"""Patterns and replacements for the version and what differs between two runs. Nothing else belongs here."""

_FOR_PEOPLE = re.compile(r"(check|grade|publish|links|students) stderr$|report\.html$")
"""Labels of advice and of a page, whose form is not documented. `run` passes on the program's own stderr."""

_PROGRESS = re.compile(r"^\d+ of(?= \d+: )")
_WAITING = re.compile(r"Attempt \d+ is stored, and waits for its result|note: waiting for Java \d+\. .*")
"""`submit` and `run` print these only if the cluster is slow."""
_ATTRIBUTE = r' [\w-]+="[^"]*"'
_TAG = re.compile(rf"(<\w+)((?:{_ATTRIBUTE})+)")
_JSON_STRING = re.compile(r'(\.\S+) = "(.*\\n.*)"')


@attrs.frozen
class Explanation:
    """An intended difference.

    Attributes:
        features: words, all of which a case must have, joined by `+`; empty for all cases.
        line: a regular expression that is searched in each line of a difference, as it is printed.
        reason: why users are better served by the new behaviour.
        prefix: if set, the row explains only pairs of an old line and the same line with this prefix.
    """

    features: str
    line: str
    reason: str
    needs_several_jdks: bool = False
    prefix: str = ""

    def applies(self, case):
        return has_features(case, self.features)

    def explains(self, case, line, lines):
        """`lines` are all of the case's difference."""
        if not self.applies(case) or not re.search(self.line, line):
            return False
        pair = {line.replace(": - ", f": + {self.prefix}", 1), line.replace(f": + {self.prefix}", ": - ", 1)}
        return not self.prefix or (len(pair) == 2 and pair <= {*lines})


def has_features(case, words):
    """Whether the name of a case has all of these words, which `+` joins."""
    return set(words.split("+")) - {""} <= set(case.split("+"))


def normalise(lines):
    """Return lines without variable parts, and with one line for each line of a JSON string.

    The progress lines of `grade` are sorted, because they come in the order in which the jobs end.
    So are the attributes of XML elements, like the keys of JSON objects.
    """
    progress = iter(sorted(_PROGRESS.sub("N of", line) for line in lines if _PROGRESS.match(line)))
    result = []
    for original in itertools.filterfalse(_WAITING.fullmatch, lines):
        line = next(progress) if _PROGRESS.match(original) else _TAG.sub(_sort_attributes, original)
        for pattern, replacement in VARIABLE:
            line = re.sub(pattern, replacement, line)
        if string := _JSON_STRING.fullmatch(line):
            result += (f"{string[1]} has: {part}" for part in string[2].split("\\n"))
        else:
            result.append(line)
    return result


def _sort_attributes(tag):
    return tag[1] + "".join(sorted(re.findall(_ATTRIBUTE, tag[2])))


def compare_records(old, new):
    """Return lines `LABEL: - old text` and `LABEL: + new text`."""
    lines = []
    for label in itertools.filterfalse(_FOR_PEOPLE.search, old | new):
        before, after = (normalise(record.get(label, ())) for record in (old, new))
        matcher = difflib.SequenceMatcher(None, before, after, autojunk=False)
        for change, start, end, new_start, new_end in matcher.get_opcodes():
            if change != "equal":
                lines += [f"{label}: - {line}" for line in before[start:end]]
                lines += [f"{label}: + {line}" for line in after[new_start:new_end]]
    return lines


def find_unexplained(differences, rows):
    """Return the lines that no row explains, by case."""
    found = {
        case: [line for line in lines if not any(row.explains(case, line, lines) for row in rows)]
        for case, lines in differences.items()
    }
    return {case: lines for case, lines in found.items() if lines}


def find_unused(differences, rows, omitted=()):
    """Return the rows that explain nothing, unless they apply to a case that was omitted."""
    return [
        row
        for row in rows
        if not any(map(row.applies, omitted))
        and not any(row.explains(case, line, lines) for case, lines in differences.items() for line in lines)
    ]
