"""Finds the inputs and outputs of tests by the usual names.

`1.in` and `1.out` or `1.ans`, `input1.txt` and `output1.txt`, `in/1.txt` and `out/1.txt`, `01` and `01.a`,
`input/input0.txt` and `output/output0.txt`: what they share is a word that tells input from output. Two files
belong together if their names are the same without that word. If the extension is such a word, it alone
decides, so `big_answer.in` is an input. `1.plan.txt` has the file `plan.txt` that a program must write.
The letter case of an extension does not matter.
"""

from __future__ import annotations

import posixpath
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence

import attrs

from cluster.errors import ConfigError

_INPUT = frozenset({"in", "inp", "input", "inputs", "stdin"})
_OUTPUT = frozenset(
    {
        "out",
        "output",
        "outputs",
        "outp",
        "stdout",
        "result",
        "res",
        "ans",
        "answer",
        "answers",
        "expected",
        "solution",
        "sol",
        "ok",
        "a",
    }
)
RARE_EXTENSIONS = ("exp", "expect", "correct", "gold", "golden")
"""These mark an output only beside an input such as `1.in` that has no other."""

_SOLUTION = frozenset({"ans", "answer", "answers", "solution", "sol"})
_PROGRAMS = (
    ".py",
    ".ipynb",
    ".c",
    ".cc",
    ".cpp",
    ".h",
    ".cs",
    ".js",
    ".ts",
    ".kt",
    ".go",
    ".rs",
    ".rb",
    ".sh",
)
"""A program in another language with a word of `_SOLUTION` solves the task, and is no expected output."""

_EXTENSIONS = {**dict.fromkeys(_INPUT, "in"), **dict.fromkeys(_OUTPUT, "out")}
_WORDS = re.compile(r"[A-Za-z]+|[0-9]+|[^A-Za-z0-9]")
_INPUT_EXTENSION = re.compile(r"\.in[p]?\Z", re.IGNORECASE)
"""The extension of a file that is certainly an input."""

_GAP = re.compile(r"([. _-])[. _-]+")
_EDGES = ". _-"
_TEXT = ".txt"


@attrs.frozen
class Pair:
    """A test by its files.

    Attributes:
        name: what is special about their names, such as `1` or `secret/03-large`.
        output: the name of the file with the right output; empty if there is none.
        files: the paths that a program must write, each with the name of the file that has the right text.
    """

    name: str
    input: str
    output: str
    files: tuple[tuple[str, str], ...] = ()

    @property
    def paths(self) -> list[str]:
        """The names of all its files."""
        return [self.input, *filter(None, [self.output]), *(name for _path, name in self.files)]


@attrs.define
class _Files:
    inputs: list[str] = attrs.field(factory=list)
    outputs: list[str] = attrs.field(factory=list)
    others: list[str] = attrs.field(factory=list)

    @property
    def given(self) -> list[str]:
        """The inputs. Beside an output, a file that no word marks is one."""
        has_output = not all(map(_is_solution, self.outputs))
        return self.inputs or (self.others if has_output else [])


def pairs_of(
    files: Sequence[str], *, judged: bool, inputs: Collection[str] = (), written: Sequence[str] = ()
) -> list[Pair]:
    """Return the tests among files, in the order of their names.

    Args:
        files: their names, with slashes.
        judged: a checker, an interactor or a solution decides, so that an input needs no output.
        inputs: the files that are inputs even without an output, besides those such as `1.in`.
        written: the paths of the files that programs must write.

    Raises:
        ConfigError: an input has no output, or several.
    """
    expected = _find_expected_files(files, inputs, written)
    inputs = {*inputs, *expected}
    taken = {name for found in expected.values() for _path, name in found}
    files = [file for file in files if file not in taken]
    names = _index_names(files)
    found = []
    unpaired = []
    for stem, group in _group_files(files).items():
        given = group.given
        if len(given) == 1 and len(group.outputs) == 1:
            found.append((stem, given[0], group.outputs[0]))
        elif (len(given) > 1 and group.outputs) or (len(group.outputs) > 1 and given):
            listed = ", ".join(sorted([*given, *group.outputs]))
            raise ConfigError(f"{listed}: can't match inputs and outputs: name them as 1.in and 1.out")
        else:
            for each in (*group.inputs, *group.others, *group.outputs):
                if _INPUT_EXTENSION.search(each):
                    own_stem = _split_extension(each)[0]
                    rare = (f"{own_stem}.{extension}" for extension in RARE_EXTENSIONS)
                    unpaired.append((own_stem, each, next(filter(None, map(names.get, rare)), "")))
                elif each in inputs:
                    unpaired.append((stem, each, ""))
    lacking = [given for _stem, given, output in unpaired if not output and given not in expected]
    if lacking and not judged:
        listed = ", ".join(sorted(lacking)[:5])
        raise ConfigError(
            f"{listed}: the expected output is missing, such as {remove_extension(lacking[0])}.out"
        )
    tests = [(_keep_capitals(*test), *test[1:]) for test in (*found, *unpaired)]
    pairs = _named(sorted(tests, key=lambda each: natural_key(each[0])))
    return [attrs.evolve(pair, files=expected.get(pair.input, ())) for pair in pairs]


def _group_files(files: Sequence[str]) -> dict[str, _Files]:
    """Return the files by their stems. A pair that is complete as it is spelled takes no further file."""
    spelled = _group_spellings({file: file for file in files})
    complete = {stem: each for stem, each in spelled.items() if len(each.given) == len(each.outputs) == 1}
    paired = {file for each in complete.values() for file in (*each.given, *each.outputs)}
    names = _index_names([file for file in files if file not in paired])
    folded = {}
    for name, file in names.items():
        is_free = complete.keys().isdisjoint(split(name)[0] for split in (_split_extension, _split_role))
        folded[name if name.endswith(_TEXT) and is_free else file] = file
    return _group_spellings(folded) | complete


def _group_spellings(files: Mapping[str, str]) -> dict[str, _Files]:
    """Return the values by the stems of their keys."""
    grouped: dict[str, _Files] = defaultdict(_Files)
    by_extension = set(map(_split_extension, files))
    for spelling, file in files.items():
        stem, role = _split_extension(spelling)
        if not {(stem, "in"), (stem, "out")} <= by_extension:
            stem, role = _split_role(spelling)
        group = grouped[stem]
        {"in": group.inputs, "out": group.outputs, "": group.others}[role].append(file)
    return grouped


def _fold_extension(name: str) -> str:
    stem, extension = posixpath.splitext(name)
    return stem + extension.lower()


def _index_names(files: Sequence[str]) -> dict[str, str]:
    """Return each file by its name with the extension in lower case, unless another file has that name."""
    taken = set(files)
    names: dict[str, str] = {}
    for file in files:
        folded = _fold_extension(file)
        names[file if folded in taken or folded in names else folded] = file
    return names


def _keep_capitals(stem: str, given: str, output: str) -> str:
    """Return `1.TXT` as the stem of `input1.TXT` and `output1.TXT`: existing settings call that test so."""
    if given.endswith(_TEXT) or not given.lower().endswith(_TEXT):
        return stem
    stems = {_split_role(name)[0] for name in (given, output) if name}
    return stems.pop() if len(stems) == 1 else stem


def drop_written(
    files: Sequence[str],
    written: Collection[str],
    find_pairs: Callable[[Sequence[str]], list[Pair]],
    *,
    has_other_tests: bool = False,
) -> Sequence[str]:
    """Return the files without those that programs write, which a run may have left.

    Such a file stays if it is part of the only test, or if an input such as `sales.in` needs it.
    """
    others = [file for file in files if file not in written]
    if len(others) == len(files):
        return files
    doubtful = {pair.input for pair in find_pairs(files) if pair.input in written or pair.output in written}
    if not doubtful:
        return files
    try:
        remaining = {pair.input for pair in find_pairs(others)}
    except ConfigError:
        return files
    return others if has_other_tests or remaining - doubtful else files


def check_unique(names: Iterable[str]) -> None:
    """Raise ConfigError if several tests have the same name."""
    if duplicates := sorted(name for name, count in Counter(names).items() if count > 1):
        raise ConfigError(f"several tests have the same name: {', '.join(duplicates)}")


def remove_extension(name: str) -> str:
    return posixpath.splitext(name)[0]


def name_expected_file(given: str, path: str) -> str:
    """Return the name of the file that has the right text of a written file for an input."""
    return f"{remove_extension(given)}.{path.replace('/', '.')}"


def is_expected_file(name: str, written: Iterable[str]) -> bool:
    """Whether a name has the form of `name_expected_file`, even if it is that of a document."""
    endings = tuple(_fold_extension(f"_{name_expected_file('', path)}")[1:] for path in written)
    return _fold_extension(name).endswith(endings)


def _find_expected_files(
    files: Sequence[str], inputs: Collection[str], written: Sequence[str]
) -> dict[str, tuple[tuple[str, str], ...]]:
    """Return `Pair.files` of each input that has some."""
    names = {**_index_names(files), **{file: file for file in files}}
    found = {}
    for given in files if written else ():
        if given in inputs or has_input_name(given):
            wanted = ((path, name_expected_file(given, path)) for path in written)
            located = ((path, names.get(name) or names.get(_fold_extension(name))) for path, name in wanted)
            found[given] = tuple((path, name) for path, name in located if name)
    return {given: each for given, each in found.items() if each}


def has_input_name(name: str) -> bool:
    """Whether a word of a file's path marks it as an input, as in `input1.txt` and `in/1.txt`."""
    return _split_role(name)[1] == "in"


def _is_solution(name: str) -> bool:
    return name.lower().endswith(_PROGRAMS) and not _SOLUTION.isdisjoint(_WORDS.findall(name.lower()))


def _split_extension(name: str) -> tuple[str, str]:
    """Split a file name at its extension; the role is empty if the extension names none."""
    stem, _dot, extension = name.removesuffix(_TEXT).rpartition(".")
    return stem, _EXTENSIONS.get(extension.lower(), "") if stem else ""


def _split_role(name: str) -> tuple[str, str]:
    """Split a file name into its stem and its role: `in`, `out` or empty."""
    kept = []
    role = _split_extension(name)[1]
    for word in _WORDS.findall(name.removesuffix(_TEXT)):
        lower = word.lower()
        if lower in _INPUT and role in {"", "in"}:
            role = "in"
        elif lower in _OUTPUT and role in {"", "out"} and (lower != "a" or name.endswith(f".{word}")):
            role = "out"
        else:
            kept.append(word)
    if not role:
        return "".join(kept), ""
    parts = (_GAP.sub(r"\1", part).strip(_EDGES) for part in "".join(kept).split("/"))
    return "/".join(filter(None, parts)), role


def _named(found: Sequence[tuple[str, str, str]]) -> list[Pair]:
    """Name each test by its stem, without the folders that all tests share."""
    shared = len(posixpath.commonprefix([stem.split("/")[:-1] for stem, _input, _output in found]))
    return [
        Pair("/".join(stem.split("/")[shared:]) or str(number + 1), given, right)
        for number, (stem, given, right) in enumerate(found)
    ]


def natural_key(name: str) -> list[tuple[int, str]]:
    """Order `2` before `10`."""
    return [(int(word), "") if word.isdecimal() else (-1, word) for word in _WORDS.findall(name)]
