"""Works out what a shell command of a grading configuration tests. The command is never run.

Only listed programs and options are understood: any other may change the result.
"""

from __future__ import annotations

import posixpath
import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from itertools import groupby

import attrs

from cluster.projects.gradle.script import SCRIPT_FILES
from cluster.projects.gradle.settings import read_task_filters
from cluster.teaching.assignments.classroom.makefiles import NAMES, parse_makefile
from cluster.teaching.scoring.model.scheme import Selection, TestPattern

Reader = Callable[[str], bytes | None]
"""Returns a file of the assignment; None if there is none. A path with a final slash asks for a folder."""

COMMAND_MAX = 20_000
"""Characters of a command, a script or a Makefile."""

_SCRIPTS_MAX = 20
"""Scripts that one command starts, and targets of one call of `make`."""

_STOP_AT_FAILURE = re.compile(r"set -[ux]*e[ux]*(o pipefail)?")

_PREPARATION = re.compile(
    r"(chmod|mkdir|echo|ls|pwd|true|javac|apt|apt-get)( .*)?|(java|mvn|gradle) --?v(ersion)?"
    r"|export JAVA_HOME=\S+|(wget|curl) .*(junit|hamcrest)\S*\.jar.*|cp (\S+\.java )+\S+"
    r"|rm -\w+( (\S*\.class|(target|build|bin|out)/?))+",
    re.DOTALL,
)
"""Commands that only provide tools or compile. All sources are compiled together, wherever they are."""

_PREFIX = re.compile(r"sudo|sh|bash|timeout|[\d.]+[smh]?|(GRADLE|MAVEN)_OPTS=-Dfile\.encoding=(?i:utf-?8)")
_TO_LOWER_CASE = frozenset({"tr [:upper:] [:lower:]", "tr A-Z a-z", "tr [A-Z] [a-z]"})
_FILE_SEARCH = re.compile(r"\$\(find [^()]*\)|`find [^`]*`")
_OPERATOR = re.compile(r"[();<>|&\n]+")
_EXPANSION = re.compile(r"[$`*~]")
_TAG = re.compile(r"[^\s()&|!]+")

_MAVEN_FLAGS = re.compile(
    r"-[BeXoUVq]|-ntp|--(batch-mode|errors|offline|no-transfer-progress|quiet|show-version)"
    r"|-D(surefire\.)?failIfNo(Specified)?Tests=\w+|-Dstyle\.color=\w+"
)
_MAVEN_BUILD_GOALS = frozenset({"clean", "validate", "compile", "test-compile"})
_MAVEN_TEST_GOALS = frozenset({"test", "surefire:test", "package", "verify", "install"})
_GRADLE_FLAGS = re.compile(
    r"-[idsq]|--(info|debug|quiet|stacktrace|(no-)?daemon|offline|rerun-tasks|continue|console=\w+)"
)
_GRADLE_BUILD_TASKS = frozenset(
    {"clean", "cleanTest", "wrapper", "assemble", "jar", "classes", "testClasses"}
    | {"compileJava", "compileTestJava"}
)
_GRADLE_TEST_TASKS = frozenset({"test", "check", "build"})
_CLASS_PATH = frozenset({"-cp", "-classpath", "--class-path", "--classpath"})
_CONSOLE_FLAGS = re.compile(
    r"execute|--(scan-class-?path|disable-banner|disable-ansi-colors|fail-if-no-tests)"
    r"|--(details|details-theme|reports-dir|class-?path)=.*"
)
_CONSOLE_OPTIONS = {
    **{"-c": "class", "--select-class": "class", "-m": "class", "--select-method": "class"},
    **{"-p": "package", "--select-package": "package"},
    **{"-t": "tag", "--include-tag": "tag", "-T": "excluded tag", "--exclude-tag": "excluded tag"},
}


class Unsupported(ValueError):
    """A command does something that is not understood; the argument is that part of it."""


@attrs.frozen
class Program:
    """The start of a submission's program.

    Attributes:
        main: its class, the path of its source, or empty if the build file names it.
        stdin: text that is piped into it.
        stdin_file, expected_file: paths in the assignment; `diff` compares the output with the latter.
        has_log: the build tool's log surrounds its output.
        lower_case: `tr` converts the ASCII letters of its output.
        log: text that the rest of the command prints.
    """

    main: str
    args: tuple[str, ...] = ()
    assertions: bool = False
    stdin: str | None = None
    stdin_file: str = ""
    expected_file: str = ""
    has_log: bool = False
    lower_case: bool = False
    log: str = ""


def parse_command(text: str, read: Reader = lambda _path: None) -> list[Selection | Program]:
    """Return the checks that must all succeed for the command to succeed.

    Args:
        read: gives the scripts and Makefiles that the command starts, whose commands are read too.

    Raises:
        Unsupported: it has another effect, or ignores the failure of a check.
    """
    shell = _Shell(read)
    shell.parse(text, "")
    log = "\n".join(shell.log)
    return [attrs.evolve(each, log=log) if isinstance(each, Program) else each for each in shell.checks]


@attrs.define
class _Shell:
    """Collects the checks of a command and of the scripts that it starts, and the text that they print."""

    read: Reader
    checks: list[Selection | Program] = attrs.Factory(list)
    log: list[str] = attrs.Factory(list)
    scripts: int = 0

    def parse(self, text: str, folder: str) -> None:
        """Add the commands of one shell, which starts in `folder`."""
        checks = self.checks
        output_file = ""
        stops_at_failure = may_have_failed = False
        for commands in _split(_tokenize(text), ";", "\n"):
            if may_have_failed:
                raise Unsupported(" ".join(commands))  # the shell's status is that of the last line
            for words in map(_drop_logging, _split(commands, "&&")):
                may_have_failed = may_have_failed or output_file != ""
                count = len(checks)
                stages = list(_split(words, "|"))
                if _STOP_AT_FAILURE.fullmatch(" ".join(words)):
                    stops_at_failure = True
                elif words[0] == "cd" and len(words) == 2:
                    folder = _locate(folder, words[1])
                elif output_file and isinstance(checks[-1], Program):
                    expected_file = _parse_diff(words, folder, output_file)
                    checks[-1] = attrs.evolve(checks[-1], expected_file=expected_file)
                    output_file = ""
                elif len(stages) > 1 or "<" in words or words[-2:-1] == [">"]:
                    program, output_file = _parse_pipeline(stages, folder)
                    checks += filter(None, [program])
                else:
                    self._parse_words(words, folder)
                may_have_failed |= len(checks) > count
            # `set -e` ignores a failure before `&&`.
            may_have_failed &= not stops_at_failure or "&&" in commands
        if output_file:
            raise Unsupported(f"> {output_file}")

    def _parse_words(self, words: Sequence[str], folder: str) -> None:
        match words:
            case ["make", *arguments]:
                self._parse_make(arguments, folder)
            case ["sh" | "bash", path] | [path] if path.endswith(".sh"):
                self.parse(self._read_script([_locate(folder, path)], path), folder)
            case _:
                self.checks += filter(None, [_parse_simple(words, folder, self.read)])
                if words[0] in {"echo", "ls", "pwd"} or words[-1] == "--version":
                    self.log.append(" ".join(words[1:]) if words[0] == "echo" else "...")

    def _read_script(self, paths: Iterable[str], name: str) -> str:
        self.scripts += 1
        content = next((each for each in map(self.read, paths) if each is not None), None)
        if content is None or len(content) > COMMAND_MAX or self.scripts > _SCRIPTS_MAX:
            raise Unsupported(name)
        return content.decode(errors="replace")

    def _parse_make(self, arguments: Sequence[str], folder: str) -> None:
        text = self._read_script((_locate(folder, name) for name in NAMES), "make")
        try:
            rules, phony = parse_makefile(text)
        except ValueError as error:
            raise Unsupported(str(error)) from error
        goals = [word for word in arguments if word not in {"-s", "--silent"}]
        is_silent = len(goals) < len(arguments)
        done: set[str] = set()

        def make(target: str) -> None:
            has_file = any(self.read(_locate(folder, target) + end) is not None for end in ("", "/"))
            if len(done) > _SCRIPTS_MAX or (has_file and target not in phony):
                raise Unsupported(f"make {target}")  # the file's age decides whether the recipe runs
            done.add(target)
            prerequisites, recipe = rules[target]
            for each in prerequisites:
                if each in rules and each not in done:
                    make(each)
            for line in recipe:
                if "$" in line:
                    raise Unsupported(line)
                self.log += [] if is_silent or line.startswith("@") else [line]
                self.parse(line.removeprefix("@"), folder)

        for goal in goals or list(rules)[:1]:
            if goal not in rules:
                raise Unsupported(f"make {goal}")
            if goal not in done:
                make(goal)


def _tokenize(text: str) -> list[str]:
    if len(text) > COMMAND_MAX:
        raise Unsupported(f"more than {COMMAND_MAX} characters")
    text = _FILE_SEARCH.sub("*.java", text.replace("\r\n", "\n").replace("\\\n", ""))
    lexer = shlex.shlex(re.sub(r"(?m)^[ \t]*#.*", "", text), posix=True, punctuation_chars="();<>|&\n")
    lexer.whitespace = " \t"
    lexer.whitespace_split = True
    lexer.commenters = ""
    try:
        return [(word.strip("\n") or "\n") if _OPERATOR.fullmatch(word) else word for word in lexer]
    except ValueError as error:
        raise Unsupported(str(error).lower()) from error


def _drop_logging(words: list[str]) -> list[str]:
    """Return a command without a final `tee`, and that of a build tool also without `2>&1`."""
    stages = list(_split(words, "|"))
    if len(stages) > 1 and stages[-1][0] == "tee" and not any(map(_OPERATOR.fullmatch, stages[-1])):
        words = words[: -len(stages[-1]) - 1]
    is_merged = len(words) > 3 and words[-3:] == ["2", ">&", "1"]
    return words[:-3] if is_merged and not _GRADLE_TEST_TASKS.isdisjoint(words) else words


def _split(words: Sequence[str], *separators: str) -> Iterator[list[str]]:
    return (list(part) for is_gap, part in groupby(words, separators.__contains__) if not is_gap)


def _locate(folder: str, path: str) -> str:
    """Return a path in the assignment, given the working directory."""
    found = posixpath.normpath(posixpath.join(folder, path))
    if found.partition("/")[0] in {"", ".."} or _EXPANSION.search(path):
        raise Unsupported(path)
    return "" if found == "." else found


def _parse_pipeline(stages: list[list[str]], folder: str) -> tuple[Program | None, str]:
    """Return a program with redirected input or output, and the file that gets its output."""
    whole = " | ".join(map(" ".join, stages))
    if whole.startswith("find ") and re.search(r"> \S+\.txt$|\| xargs javac", whole):
        return None, ""  # the list of sources for javac
    stdin = None
    stdin_file = expected_file = output_file = ""
    match stages[0]:
        case ["cat", path] if len(stages) > 1:
            stdin_file = _locate(folder, path)
            stages = stages[1:]
        case ["echo", *words] if len(stages) > 1 and not re.search(r"^-[a-z]|[\\$`*<>]", " ".join(words)):
            stdin = " ".join(words) + "\n"
            stages = stages[1:]
    lower_case = len(stages) > 1 and " ".join(stages[1]) in _TO_LOWER_CASE
    if lower_case:
        del stages[1]
    if len(stages) == 2:
        expected_file = _parse_diff(stages.pop(), folder, "-")
    words = stages[0] if len(stages) == 1 else []
    while len(words) > 2 and words[-2] in {"<", ">"} and words[-3] != "2":
        if words[-2] == "<":
            stdin_file = _locate(folder, words[-1])
        else:
            output_file = _locate(folder, words[-1])
        words = words[:-2]
    program = _parse_simple(words, folder) if words else None
    # `diff`, `tr` and a redirection of the output exclude each other.
    if not isinstance(program, Program) or sum(map(bool, (output_file, expected_file, lower_case))) > 1:
        raise Unsupported(whole)
    program = attrs.evolve(program, lower_case=lower_case)
    return attrs.evolve(program, stdin=stdin, stdin_file=stdin_file, expected_file=expected_file), output_file


def _parse_diff(words: Sequence[str], folder: str, output: str) -> str:
    """Return the file with which `diff` or `cmp` compares the program's output."""
    operands = [word for word in words[1:] if word not in {"-q", "-u", "-s", "-y"}]
    paths = [word if word == "-" else _locate(folder, word) for word in operands]
    if words[0] not in {"diff", "cmp"} or len(paths) != 2 or paths.count(output) != 1:
        raise Unsupported(" ".join(words))
    return paths[1 - paths.index(output)]


def _parse_simple(
    words: Sequence[str], folder: str, read: Reader = lambda _path: None
) -> Selection | Program | None:
    """Return what a command without redirections checks; None if it only prepares."""
    while len(words) > 1 and _PREFIX.fullmatch(words[0]):
        words = words[1:]
    if operator := next((word for word in words if _OPERATOR.fullmatch(word)), ""):
        raise Unsupported(operator)
    tool = {"mvnw": "mvn", "gradlew": "gradle"}.get(words[0].removeprefix("./"), words[0])
    if _PREPARATION.fullmatch(" ".join([tool, *words[1:]])):
        return None
    if tool == "gradle":
        return _parse_gradle(iter(words[1:]), folder, read)
    if tool == "mvn":
        return _parse_maven(iter(words[1:]), folder)
    if tool == "java":
        return _parse_java(iter(words[1:]))
    raise Unsupported(words[0])


def _as_folder(path: str) -> str:
    return path and f"{path}/"


def _parse_maven(words: Iterator[str], folder: str) -> Selection | Program | None:
    goals: set[str] = set()
    modules: list[str] = []
    values: dict[str, str] = {}
    is_quiet = skips_tests = False
    for word in words:
        is_quiet |= word in {"-q", "--quiet"}
        name, _equals, value = (f"-D{next(words, '')}" if word == "-D" else word).partition("=")
        if word in {"-f", "--file"}:
            folder = _locate(folder, next(words, "").removesuffix("pom.xml"))
        elif word in {"-pl", "--projects"}:
            modules += next(words, "").split(",")
        elif name in {"-Dtest", "-Dgroups", "-DexcludedGroups", "-Dexec.mainClass", "-Dexec.args"}:
            values[name[2:]] = value
        elif name in {"-DskipTests", "-Dmaven.test.skip"} and value in {"", "true"}:
            skips_tests = True
        elif word in _MAVEN_BUILD_GOALS | _MAVEN_TEST_GOALS | {"exec:java"}:
            goals.add(word)
        elif not _MAVEN_FLAGS.fullmatch(word):
            raise Unsupported(word)
    runs_tests = bool(goals & _MAVEN_TEST_GOALS) and not skips_tests
    if "exec:java" in goals:
        if runs_tests:
            raise Unsupported("exec:java")
        arguments = _check_arguments(_tokenize(values.get("exec.args", "")))
        return Program(values.get("exec.mainClass", ""), arguments, has_log=not is_quiet)
    if not runs_tests:
        return None
    patterns = [each.strip() for each in values.get("test", "").split(",") if each.strip()]
    return Selection(
        tuple(_as_folder(_locate(folder, each)) for each in modules or ["."]),
        tuple(each for text in patterns if text[0] != "!" for each in _parse_maven_pattern(text)),
        tuple(each for text in patterns if text[0] == "!" for each in _parse_maven_pattern(text[1:])),
        _parse_tags(values.get("groups", "").split(",")),
        _parse_tags(values.get("excludedGroups", "").split(",")),
    )


def _parse_maven_pattern(text: str) -> list[TestPattern]:
    if "[" in text:  # a regular expression, or some invocations of a parameterized test
        raise Unsupported(text)
    name, _hash, methods = text.partition("#")
    name = re.sub(r"\.(java|class)$", "", name).replace("/", ".").removeprefix("**.") or "*"
    return [TestPattern("maven", name, method) for method in methods.split("+")]


def _parse_tags(names: Sequence[str]) -> frozenset[str]:
    tags = frozenset(name.strip() for name in names) - {""}
    if expression := next((tag for tag in sorted(tags) if not _TAG.fullmatch(tag)), ""):
        raise Unsupported(expression)
    return tags


def _parse_gradle(words: Iterator[str], folder: str, read: Reader) -> Selection | Program | None:
    tasks: dict[str, list[str]] = {"test": [], "run": [], "build": []}
    patterns, own_tasks = [], []
    arguments = ""
    is_quiet = skips_tests = False
    for word in words:
        is_quiet |= word in {"-q", "--quiet"}
        option, equals, value = word.partition("=")
        module, _colon, task = word.removeprefix(":").rpartition(":")
        if option == "--tests":
            patterns.append(value if equals else next(words, ""))
        elif option == "--args":
            arguments = value if equals else next(words, "")
        elif word in {"-p", "--project-dir"}:
            folder = _locate(folder, next(words, ""))
        elif word == "--console":
            next(words, "")
        elif word == "-x" and next(words, "") == "test":
            skips_tests = True
        elif task in _GRADLE_TEST_TASKS | _GRADLE_BUILD_TASKS | {"run"}:
            kind = "test" if task in _GRADLE_TEST_TASKS else task if task == "run" else "build"
            tasks[kind].append(module.replace(":", "/"))
        elif not _GRADLE_FLAGS.fullmatch(word):
            own_tasks.append(word)
    runs_tests = bool(tasks["test"]) and not skips_tests
    if own_tasks:
        if runs_tests or tasks["run"] or patterns or len(own_tasks) > 1:
            raise Unsupported(own_tasks[-1])
        return _parse_own_task(own_tasks[0], folder, read)
    if (tasks["run"] and runs_tests) or any("[" in each for each in patterns):
        raise Unsupported("run" if tasks["run"] else " ".join(patterns))
    if tasks["run"]:
        return Program("", _check_arguments(_tokenize(arguments)), has_log=not is_quiet)
    folders = tuple(_as_folder(_locate(folder, module)) for module in tasks["test"])
    return Selection(folders, tuple(TestPattern("gradle", each) for each in patterns)) if runs_tests else None


def _parse_own_task(word: str, folder: str, read: Reader) -> Selection:
    """Return the tests of a task that the build script declares, and that only filters them."""
    module, _colon, task = word.removeprefix(":").rpartition(":")
    folder = _as_folder(_locate(folder, module.replace(":", "/")))
    for name in (place + file for place in (folder, f"{folder}app/") for file in SCRIPT_FILES):
        filters = read_task_filters(name, (read(name) or b"").decode(errors="replace"), task)
        if filters is not None:
            included, excluded = (tuple(TestPattern("gradle", each) for each in part) for part in filters[:2])
            return Selection((folder,), included, excluded, _parse_tags(filters[2]), _parse_tags(filters[3]))
    raise Unsupported(word)


def _parse_java(words: Iterator[str]) -> Selection | Program:
    assertions = False
    for word in words:
        if word in _CLASS_PATH:
            next(words, "")
        elif word in {"-ea", "-enableassertions"}:
            assertions = True
        elif word == "org.junit.runner.JUnitCore":
            return Selection(included=tuple(TestPattern("maven", each) for each in words))
        elif word == "org.junit.platform.console.ConsoleLauncher":
            return _parse_console(words)
        elif word == "-jar":
            jar = next(words, "")
            if "junit-platform-console" in jar or posixpath.basename(jar) == "junit.jar":
                return _parse_console(words)
            if not re.search(r"(^|/)(target|build/libs)/[^/]+$", jar):
                raise Unsupported(jar)
            return Program("", _check_arguments(list(words)), assertions)
        elif not word.startswith("-"):
            return Program(_check_arguments([word])[0], _check_arguments(list(words)), assertions)
        elif word.upper() != "-DFILE.ENCODING=UTF-8":
            raise Unsupported(word)
    raise Unsupported("java")


def _parse_console(words: Iterator[str]) -> Selection:
    values: dict[str, list[str]] = {kind: [] for kind in _CONSOLE_OPTIONS.values()}
    for word in words:
        option, equals, value = word.partition("=")
        if option in _CONSOLE_OPTIONS:
            values[_CONSOLE_OPTIONS[option]].append(value if equals else next(words, ""))
        elif word in _CLASS_PATH | {"--details", "--reports-dir"}:
            next(words, "")
        elif not _CONSOLE_FLAGS.fullmatch(word):
            raise Unsupported(word)
    included = [each for name in values["class"] for each in _parse_maven_pattern(name.partition("(")[0])]
    included += [TestPattern("maven", f"{package}.**") for package in values["package"]]
    return Selection((), tuple(included), (), _parse_tags(values["tag"]), _parse_tags(values["excluded tag"]))


def _check_arguments(words: Sequence[str]) -> tuple[str, ...]:
    """Return arguments that the shell passes on as they are. Quoted ones look the same here."""
    if word := next((each for each in words if _EXPANSION.search(each) or _OPERATOR.fullmatch(each)), ""):
        raise Unsupported(word)
    return tuple(words)
