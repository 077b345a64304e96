"""Says by their names what the JDK's methods do with a text that may be a path."""

from __future__ import annotations

import re
from collections.abc import Collection, Sequence

from cluster.source.declarations import find_qualified_names, read_declarations
from cluster.source.java_text import find_imports
from cluster.source.text_flow import Call, Expression

RESOURCE_READERS = frozenset(
    {"getResource", "getResources", "getResourceAsStream", "resources", "getBundle", "CsvFileSource"}
    | {"getSystemResource", "getSystemResources", "getSystemResourceAsStream", "makeIcon"}
)
STREAMS = frozenset({"FileReader", "FileInputStream", "RandomAccessFile", "FileWriter", "FileOutputStream"})
READERS = (
    RESOURCE_READERS
    | STREAMS
    | {"ImageIcon", "getImage", "createImage", "getAudioClip", "URL", "getPath", "createFileObject"}
    | {"JFileChooser", "setDirectory", "setFile"}
)
"""They may read the file or folder that a string names. All others need an object such as a `File`."""

WRITERS = frozenset({"PrintWriter", "PrintStream", "Formatter"})
LISTERS = frozenset({"listFiles", "list", "walk", "walkFileTree", "newDirectoryStream"})
PATH_MAKERS = frozenset({"File", "resolve", "resolveSibling"})
PATH_CLASSES = frozenset({"Path", "Paths"})

CONVERTERS = frozenset(
    {"toPath", "toFile", "getParent", "getParentFile", "getAbsoluteFile", "toAbsolutePath", "normalize"}
    | {"getAbsolutePath", "getCanonicalPath", "getFileName", "BufferedWriter", "BufferedOutputStream"}
    | {"OutputStreamWriter", "concat", "formatted", "trim", "strip", "toLowerCase", "toUpperCase"}
)
"""They keep nothing, and their result consists of their receiver and their arguments."""

ACCESSORS = frozenset({"getName", "getPath", "toString"})
"""They keep nothing, but their result may be any text that their receiver was given."""

PRINTERS = frozenset(
    {
        "print",
        "println",
        "printf",
        "write",
        "readln",
        "readLine",
        "nextLine",
        "showMessageDialog",
        "drawString",
    }
)
"""They print their arguments. If they have a result, it is the program's input."""

INPUTS = frozenset({"console", "readln", "showInputDialog", "getText", "StdIn", "TextIO"})
"""With one of these, or with `System.in`, a program may get a text from its user."""

COMPARISONS = frozenset(
    {"equals", "equalsIgnoreCase", "contentEquals", "compareTo", "compareToIgnoreCase", "matches", "contains"}
    | {"containsKey", "startsWith", "endsWith", "indexOf", "lastIndexOf", "assertEquals", "assertNotEquals"}
)

INDIRECT_READERS = frozenset(
    {"ProcessBuilder", "exec", "URI", "ServiceLoader", "forName", "loadClass", "newInstance", "invoke"}
)
"""With one of these, a program may open any of its texts."""

_KNOWN_CLASS = re.compile(
    r"java\.(?:lang|util)\.[A-Z*]|java\.util\.(?:concurrent|function|random|regex|stream)\."
    r"|java\.(?:applet|awt|io|math|net|nio|security|text|time)\.|javax\.(?:imageio|sound|swing)\."
    r"|org\.junit\.|junit\."
)
"""Matches the packages whose ways to open a file are listed here."""

_QUALIFIED_CLASS = re.compile(r"(?!this\.)(?:[a-z]\w*+\.)+[A-Z]++[a-z]\w*")
_FILES_WRITERS = {"write": 2, "writeString": 2, "newBufferedWriter": 1, "newOutputStream": 1}
"""The number of arguments before the options, for each method of `Files` that replaces a file."""

_OPTION_TOKENS_MAX = 50
_NEUTRAL_OPTIONS = frozenset(
    {",", ".", "java", "nio", "file", "charset", "StandardCharsets", "UTF_8", "StandardOpenOption"}
)
_OVERWRITING_OPTIONS = (set[str](), {"CREATE", "TRUNCATE_EXISTING"}, {"CREATE", "TRUNCATE_EXISTING", "WRITE"})


def uses_unknown_classes(sources: Collection[str]) -> bool:
    """Whether sources name a class of a library, or of a part of the JDK that this module does not cover."""
    own_scopes = set()
    for source in sources:
        declarations = read_declarations(source)
        own_scopes.add(declarations.package)
        own_scopes.update(declarations.names())
    for source in sources:
        qualified_classes = set(filter(_QUALIFIED_CLASS.fullmatch, find_qualified_names(source)))
        for name in find_imports(source) | qualified_classes:
            scope, _dot, _simple_name = name.rpartition(".")
            if not _KNOWN_CLASS.match(name) and scope not in own_scopes:
                return True
    return False


def makes_path(call: Call) -> bool:
    """Whether a call returns a `File` or a `Path`. Without a qualifier, the method may be imported."""
    is_factory = call.name in {"of", "get"} and call.qualifier in {"", *PATH_CLASSES}
    return is_factory or call.name in PATH_MAKERS


def find_overwritten(call: Call, tokens: Sequence[str]) -> Expression | None:
    """Return the operand that names the file or folder which a call creates without reading it."""
    match call.qualifier, call.name, call.arguments:
        case _, "mkdir" | "mkdirs", []:
            return call.receiver
        case _, "FileWriter" | "FileOutputStream", [file, *_] if not _may_append(call, tokens):
            return file
        case _, name, [file, *_] if name in WRITERS or name == "createDirectories":
            return file
        case "Files", name, [file, *_] if name in _FILES_WRITERS:
            options = _read_options(call, tokens, first_index=_FILES_WRITERS[name])
            return file if options in _OVERWRITING_OPTIONS else None
        case "Files", "copy" | "move", [_source, file, *_]:
            return file
        case "ImageIO" | "AudioSystem", "write", [_content, _format, file]:
            return file
    return None


def _may_append(call: Call, tokens: Sequence[str]) -> bool:
    """Whether a `FileWriter` or a `FileOutputStream` gets an option other than `false`."""
    options = _read_options(call, tokens, first_index=1)
    return any(option != "false" for option in options)


def _read_options(call: Call, tokens: Sequence[str], *, first_index: int) -> set[str]:
    """Return the tokens that may affect how a file is opened, from the argument with this index onwards."""
    if first_index >= len(call.starts):
        return set()
    start = call.starts[first_index]
    end = min(call.end, start + _OPTION_TOKENS_MAX)
    return set(tokens[start:end]) - _NEUTRAL_OPTIONS
