"""Judge0's programs of several files (language 89), whose scripts say how they are compiled and started.

No script is run here. What it says is read instead: the options of `javac`, and the class, the options and
the arguments of `java`. A script with any other command is refused. Pure.
"""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Collection, Iterable, Iterator, Mapping

import attrs

from cluster.gateway.compat import java_options
from cluster.limits import MIB
from cluster.source.declarations import has_top_level_main, read_declarations

LANGUAGE = 89
NAME = "Multi-file program"

_COMPILE = ("compile.sh", "compile")
_RUN = ("run.sh", "run")
"""The names that a script may have; the first one counts, as there."""

_WITH_VALUE = frozenset(
    {
        "-d",
        "-s",
        "-h",
        "-sourcepath",
        "--source-path",
        "-processorpath",
        "--processor-path",
    }
)
"""Options with a value that report where files are: all of them are found here by themselves."""
_MODULE = frozenset({"-m", "--module"})
_MODULE_OPTIONS = _MODULE | {"-p", "--module-path", "--module-source-path"}

_HARMLESS = frozenset({"set", "mkdir", "find"})
"""Commands that only prepare for `javac` what is not needed here."""

SCRIPT_MAX = 8192
"""Bytes of a script: it is split into words in one step."""

_END = re.compile(r"[;&|()<>]+")
_PARAMETER = r"\$(?:(?P<bare>[1-9@*#])|\{(?P<braced>[1-9][0-9]*+|[@*#])(?::?-(?P<default>[^{}'\"\\$`]*+))?\})"
"""A parameter that stands for the script's arguments, such as `$1`, `$#` or `${1:-default}`."""
_IN_QUOTES = re.compile(rf"\\.|{_PARAMETER}")
_IN_LINE = re.compile(rf"""\\.|'[^']*+'|(?P<quoted>"(?>\\.|[^"\\])*+")|{_PARAMETER}|(?<![^\s;&|()<>])#.*""")
_VARIABLE = re.compile(r"\$(?:\w+|\{\w+\})")
_NUMBERED = re.compile(r"^[^#\n]*?\$\{?[1-9]", re.MULTILINE)
_ALL_ARGUMENTS = ('"$@"', '"${@}"')
_SHOWN = 80


class Unreadable(Exception):
    """A script has a command that can't be followed here; the text says which."""


@attrs.frozen
class Start:
    """The instructions that a program's scripts give.

    Attributes:
        main_class: the class to start; empty if they name none.
        options: the options for compiler and virtual machine, as on a command line.
        args: the program's arguments.
        is_open: `command_line_arguments` may stand in, as the script passes no arguments but `$@`.
        ignored: the parts of the scripts that have no effect.
    """

    main_class: str = ""
    options: str = ""
    args: tuple[str, ...] = ()
    is_open: bool = True
    ignored: tuple[str, ...] = ()


def read_scripts(
    files: Iterable[tuple[str, bytes]], source_bytes: int = MIB
) -> tuple[Start, list[tuple[str, bytes]]]:
    """Return what a program's scripts say, and its other files.

    Of a source, only the first `source_bytes` are scanned: a larger one is refused later.

    Raises:
        Unreadable: there is no script that starts it, or one has other commands than `javac` and `java`.
    """
    named = dict(files)
    compiling = _script(named, _COMPILE)
    running = _script(named, _RUN)
    others = [(name, data) for name, data in named.items() if name not in {*_COMPILE, *_RUN}]
    if running is None:
        raise Unreadable("there is no file `run` with the command that starts the program")
    options: list[str] = []
    ignored: list[str] = []
    start = None
    for name, text in (("compile", compiling or ""), ("run", running)):
        for command in _commands(name, text):
            if command[0] == "exec" and len(command) > 1:
                del command[0]
            program = command[0].rpartition("/")[2]
            if program == "javac":
                options.extend(_split(command[1:], ignored)[0])
            elif program == "java" and name == "run" and start is None:
                more, rest = _split(command[1:], ignored, refused=_MODULE)
                options.extend(more)
                start = rest
            elif program == "set" and "--" in command[:-1]:
                ignored.append(" ".join(command))
            elif program not in _HARMLESS:
                shown = " ".join(command)[:_SHOWN]
                raise Unreadable(f"`{name}` has `{shown}`: only `javac`, and `java` in `run`, are supported")
    if not start:
        raise Unreadable("`run` names no class: write `java Main`")
    args = tuple(start[1:])
    ignored += [f"shell expansion of {arg}" for arg in args if _is_expanded(arg, running)]
    main_class = _class_of(start[0], named, source_bytes)
    is_open = not args and not _NUMBERED.search(running)
    return Start(main_class, shlex.join(options), args, is_open, tuple(ignored)), others


def _expand_parameter(found: re.Match[str]) -> str:
    """Return what bash makes of a piece of a line. Judge0 starts the scripts without arguments."""
    groups = found.groupdict()
    if groups.get("quoted"):
        return "" if found[0] in _ALL_ARGUMENTS else _IN_QUOTES.sub(_expand_parameter, found[0])
    if name := groups["bare"] or groups["braced"]:
        return "0" if name == "#" else groups["default"] or ""
    return "" if found[0].startswith("#") else found[0]


def _is_expanded(word: str, script: str) -> bool:
    """Whether a shell could replace this word of the script."""
    if f"'{word}'" in script:
        return False
    return bool(set(word) & set("$`" if f'"{word}"' in script else "$`*?"))


def _class_of(started: str, files: Mapping[str, bytes], source_bytes: int) -> str:
    """Return the class that `java` starts, which for a source file is the first one in it."""
    if not started.endswith(".java"):
        return started
    path = posixpath.normpath(started)
    if path not in files:
        raise Unreadable(f"`run` starts `{started[:_SHOWN]}`, which is not among the files")
    text = files[path][:source_bytes].decode(errors="replace")
    declarations = read_declarations(text)
    if declarations.types and not has_top_level_main(text):
        return declarations.qualify(declarations.types[0])
    return declarations.qualify(posixpath.basename(path).removesuffix(".java"))


def _script(files: Mapping[str, bytes], names: Iterable[str]) -> str | None:
    name = next((name for name in names if name in files), None)
    if name is None:
        return None
    if len(files[name]) > SCRIPT_MAX:
        raise Unreadable(f"`{name}` has more than {SCRIPT_MAX} bytes")
    return files[name].decode(errors="replace").replace("\\\n", " ")


def _commands(name: str, text: str) -> Iterator[list[str]]:
    for line in text.splitlines():
        words = shlex.shlex(_IN_LINE.sub(_expand_parameter, line), posix=True, punctuation_chars=True)
        words.whitespace_split = True
        words.commenters = ""  # unlike bash, it would begin a comment inside a word
        command: list[str] = []
        try:
            for word in words:
                if _END.fullmatch(word) is None:
                    command.append(word)
                elif word in {";", "&&"}:
                    if command:
                        yield command
                    command = []
                elif not command or command[0].rpartition("/")[2] not in {"javac", "find"}:
                    raise Unreadable(f"`{name}` has `{word}`, which is not supported")
        except ValueError as error:
            raise Unreadable(f"`{name}` can't be split into words: {error}") from error
        if command:
            yield command


def _split(
    words: Iterable[str], ignored: list[str], refused: Collection[str] = ()
) -> tuple[list[str], list[str]]:
    """Return the options that have an effect here, and the words from the first one that is no option."""
    options: list[str] = []
    rest = iter(words)
    for word in rest:
        if word in _WITH_VALUE:
            next(rest, None)
        elif word.partition("=")[0] in refused:
            raise Unreadable("named modules are not supported: use the class path, as in `java -cp out Main`")
        elif word in _MODULE_OPTIONS:
            ignored.append(f"{word} {next(rest, '')}")
        elif word in java_options.WITH_VALUE | java_options.RELEASE:  # which applies or reports them
            options += [word, next(rest, "")]
        elif word == "-jar":
            raise Unreadable("`java -jar` is not supported: name the class, as in `java -cp x.jar Main`")
        elif word.startswith("-"):
            options.append(word)
        elif _VARIABLE.fullmatch(word):  # such as `$JAVA_OPTS`, which is unset in Judge0
            ignored.append(f"shell expansion of {word}")
        else:
            return options, [word, *rest]
    return options, []
