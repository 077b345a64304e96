"""Finds out what unit tests do with the names of files: read them, or pass them on."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable
from typing import NamedTuple

from cluster.source import file_api
from cluster.source.call_edges import CallEdges
from cluster.source.declarations import find_identifiers, read_declarations
from cluster.source.folded_tokens import fold_tokens
from cluster.source.java_text import find_imports
from cluster.source.lexer import strip_code
from cluster.source.text_flow import ANYWHERE, Call, Node, TextFlow

_LISTING = re.compile(r"\b(?:listFiles|newDirectoryStream)\b|\.list\(|\bFiles\s*\.(?:walk|find)")
READING = re.compile(
    r"Files\.(read\w+|lines|mismatch|newBufferedReader|newInputStream)|.*\.(File(Reader|InputStream)|Scanner"
    r"|CsvFileSource|get(System)?ResourceAsStream|getBundle|(content|lines)Of|hasSame\w*ContentAs)"
)
"""Matches `qualifier.name` of the calls that read the file which an argument names."""
_TOP_FOLDER = re.compile(r'(?:File|of|get|Resource|Property)\("(?:\.?/?|user\.dir)"\)')
_PATHS = frozenset({"File", "Files", *file_api.PATH_CLASSES})
_COLLECTING = re.compile(r"(List|Set|Map|Stream|Arrays|Arguments)\.\w+|\.arguments|.*\.\w+Source")
"""Matches `qualifier.name` of the calls and annotations that only collect their arguments."""
_FILE_LIBRARY = re.compile(r"(?!org\.junit\.)(org|com|net|io|javax)\.")
_WITHOUT_READING = re.compile(
    r"\bimport java\.nio\.file\.Files;"
    r"|\bFiles\.(?:write\w*|delete\w*|create(?:Temp)?(?:File|Director\w+)|exists)\b"
)
"""Matches the mentions of `Files` with which tests only prepare files, or clean up."""
_OWN_READERS = file_api.RESOURCE_READERS | {
    "Files",
    "FileReader",
    "FileInputStream",
    "RandomAccessFile",
    "In",
}


class TextUses(NamedTuple):
    """The strings of some tests, by the calls that they certainly reach.

    Attributes:
        read: calls that read a file.
        passed: calls of any other code than the tests'.
        handed: calls of the program's methods and constructors.
        listed: no other code than an array, a collection or an annotation; only if the tests read a file
            whose name may come from there.
    """

    read: set[str]
    passed: set[str]
    handed: set[str]
    listed: set[str]


def sort_test_texts(tests: Collection[str], program: Collection[str] = ()) -> TextUses:
    """Sort the strings of the tests' sources, given those of a program that fits them."""
    tokens = fold_tokens(tests)
    flow = TextFlow(tokens)
    CallEdges(flow, tokens, has_libraries=True)
    own = {method.name for method in flow.methods}
    methods = {method.name for method in TextFlow(fold_tokens(program)).methods}
    classes = {name for text in program for name in read_declarations(text).types}

    def trace(is_wanted: Callable[[Call], object]) -> set[Node]:
        return flow.find_origins(
            {each.node for call in filter(is_wanted, flow.calls) for each in call.arguments}
        )

    def spell(nodes: Iterable[Node]) -> set[str]:
        return {tokens[node].strip('"') for node in nodes if isinstance(node, int)}

    def reads(call: Call) -> bool:
        return READING.fullmatch(f"{call.qualifier}.{call.name}") is not None

    def passes(call: Call) -> bool:
        return not (reads(call) or file_api.makes_path(call) or (call.name in own and not call.qualifier))

    def hands(call: Call) -> bool:
        has_receiver = call.qualifier in classes or call.qualifier == ")" or call.qualifier[:1].islower()
        return call.name in classes or (has_receiver and call.name in methods)

    def gives_away(call: Call) -> bool:
        return passes(call) and not _COLLECTING.fullmatch(f"{call.qualifier}.{call.name}")

    read = trace(reads)
    listed = spell(flow.find_origins([ANYWHERE])) - spell(trace(gives_away)) if ANYWHERE in read else set()
    return TextUses(spell(read), spell(trace(passes)), spell(trace(hands)), listed)


def may_read_files(tests: Iterable[str]) -> bool:
    """Whether tests may read a file with the JDK, or pass one to a library that compares it."""
    texts = list(tests)
    words = {word for text in texts for word in find_identifiers(_WITHOUT_READING.sub("", text))}
    imports = {name for text in texts for name in find_imports(text)}
    has_readers = "Scanner" in words or any(_FILE_LIBRARY.match(name) for name in imports)
    has_paths = any(_PATHS & find_identifiers(text) for text in texts)
    return bool((has_readers and has_paths) or words & _OWN_READERS)


def may_have_secrets(sources: Iterable[str]) -> bool:
    """Whether a source with tests names a method that reads files; much quicker than `sort_test_texts`."""
    from cluster.source.junit_source import declares_tests  # needs `attrs`, which `run` does not load

    words = (word for text in sources if declares_tests(text) for word in find_identifiers(text))
    return any(READING.fullmatch(f"Files.{word}") for word in words)


def lists_folders(sources: Iterable[str]) -> bool:
    """Whether sources may find a file without its name."""
    return any(_LISTING.search(code) and _PATHS & find_identifiers(code) for code in map(strip_code, sources))


def lists_top_folder(sources: Iterable[str]) -> bool:
    """Whether they may do so without a folder's name too."""
    return lists_folders(text for text in sources if _TOP_FOLDER.search(text))
