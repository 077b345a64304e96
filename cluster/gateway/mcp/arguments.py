"""The arguments of the tools, and the request to `/v1/run` that they make."""

from __future__ import annotations

import re
from collections.abc import Mapping
from difflib import get_close_matches
from typing import Annotated, Any, Literal, TypeVar

import msgspec
from msgspec import UNSET, Meta, UnsetType
from msgspec.structs import replace

from cluster.api.compile_only import compile_only
from cluster.api.display_choice import set_display
from cluster.api.jars import JARS_MAX
from cluster.api.schema_errors import explain_validation_error
from cluster.api.schemas import SOURCE_ENDING, Asked, JavaAsked, LimitsAsked, RunRequest, UnitTestsAsked
from cluster.errors import JobError
from cluster.gateway.mcp.selection import select_tests
from cluster.gateway.mcp.traces import TraceLast, TraceLines, choose_trace, find_traced_test
from cluster.limits import MIB, written
from cluster.wire.windows import Display

A = TypeVar("A", bound=Asked)

Texts = dict[str, str]

JavaRelease = Annotated[
    int,
    Meta(ge=1, le=999, description="JDK to use, such as 21. Without it the cluster's default one is used."),
]
Preview = Annotated[bool, Meta(description="Allow preview features of that JDK (`--enable-preview`).")]
Werror = Annotated[bool, Meta(description="Fail if the compiler warns (`-Xlint:all -Werror`).")]
Properties = Annotated[Texts, Meta(description='System properties (`-D`), such as {"user.language": "de"}.')]
Time = Annotated[
    float,
    Meta(
        gt=0,
        le=1e6,
        description="Seconds that the program may run. Needed only by programs that compute for long.",
    ),
]
Memory = Annotated[
    float, Meta(ge=32, le=1e6, description="Heap in MiB. Needed only by programs with much data.")
]
Jars = Annotated[
    tuple[str, ...],
    Meta(
        max_length=JARS_MAX,
        description="Jars for the class path, each as the SHA-256 of an uploaded file. If there is a tool "
        "`test_project`, also as a path in its folder or as Maven's GROUP:ARTIFACT:VERSION.",
    ),
]
Patterns = Annotated[
    tuple[Annotated[str, Meta(min_length=1, max_length=300)], ...],
    Meta(
        max_length=50,
        description='Run only these tests, such as ["BankTest#pays"], ["BankTest"] or ["pay*"].',
    ),
]
CompileOnly = Annotated[bool, Meta(description="Only compile. No `main` method is needed, and nothing runs.")]
DisplayName = Annotated[
    Literal["none", "console", "windows"],
    Meta(description="Needed only to override the automatic choice: no screen, only dialogs, or windows."),
]

_PATH = re.compile(r"[^{};\n]*\.java\s*")


class Common(Asked, frozen=True, kw_only=True):
    """Arguments of all tools that run something."""

    java: JavaRelease | UnsetType = UNSET
    preview: Preview = False
    werror: Werror = False
    properties: Properties | UnsetType = UNSET
    time_s: Time | UnsetType = UNSET
    memory_mib: Memory | UnsetType = UNSET
    jars: Jars = ()
    trace_lines: TraceLines = ()
    trace_last: TraceLast = 0

    @property
    def is_traced(self) -> bool:
        return bool(self.trace_lines or self.trace_last)

    def request(self) -> RunRequest:
        """Return the common fields of the request but `jars`; `assert` is checked, as authors expect."""
        java = JavaAsked(
            assertions=True,
            version=self.java,
            preview=self.preview,
            werror=self.werror,
            lint=("all",) if self.werror else (),
            properties=self.properties or UNSET,
        )
        memory_bytes = int(self.memory_mib * MIB) if self.memory_mib else UNSET
        limits = LimitsAsked(wall_s=self.time_s, cpu_s=self.time_s, memory_bytes=memory_bytes)
        return RunRequest(java=java, limits=limits)


class RunJava(Common, frozen=True, kw_only=True):
    """The arguments of `run_java`."""

    source: (
        Annotated[str, Meta(min_length=1, description="The whole program, if it is one file.")] | UnsetType
    ) = UNSET
    files: (
        Annotated[
            Texts,
            Meta(
                min_length=1,
                description='Files by name, such as {"Main.java": "...", "shapes/Circle.java": "...", '
                '"data.txt": "..."}. Those that end in .java are compiled together; the others lie in the '
                "working directory.",
            ),
        ]
        | UnsetType
    ) = UNSET
    stdin: Annotated[str, Meta(description="All of standard input. Without it, input is empty.")] = ""
    args: Annotated[tuple[str, ...], Meta(description="Command-line arguments, one each.")] = ()
    main_class: Annotated[
        str, Meta(description="The class to start, only if several have a `main` method.")
    ] = ""
    return_files: Annotated[
        bool,
        Meta(
            description="Return the files that the program writes to its working directory: images are shown."
        ),
    ] = False
    compile_only: CompileOnly = False
    display: DisplayName | UnsetType = UNSET

    def request(self) -> RunRequest:
        if self.source and _PATH.fullmatch(self.source):
            raise JobError("`source` has a file's name: pass the text of that file")
        if self.source is UNSET and not _sources(self.files or {}):
            raise JobError("there is no program: put it into `source`, or into `files` as Main.java")
        if self.compile_only and self.is_traced:
            raise JobError("with `compile_only` nothing runs, so there is no trace: leave it out")
        if self.compile_only:
            return compile_only(replace(super().request(), source=self.source, files=self.files))
        return replace(
            set_display(super().request(), Display(self.display or Display.NONE)),
            source=self.source,
            files=self.files,
            stdin=self.stdin or UNSET,
            args=self.args or UNSET,
            main_class=self.main_class,
            return_files=self.return_files,
            trace=self.is_traced and choose_trace(self.trace_lines, self.trace_last),
        )

    def texts(self) -> Texts:
        """Return the program's sources, to quote lines of them; a single one has no name."""
        files = _sources(self.files or {})
        return files if isinstance(self.source, UnsetType) else {"": self.source, **files}


class RunJUnit(Common, frozen=True, kw_only=True):
    """The arguments of `run_junit`."""

    files: Annotated[
        Texts,
        Meta(
            min_length=1,
            description='The program under test, by file name: {"Bank.java": "..."}. Data files lie in the '
            "working directory.",
        ),
    ]
    test_files: (
        Annotated[
            Texts,
            Meta(
                min_length=1,
                description='The test classes, by file name: {"BankTest.java": "..."}. Without it the tests '
                "among `files` are run.",
            ),
        ]
        | UnsetType
    ) = UNSET
    protected: (
        Annotated[
            bool,
            Meta(description="By default, `test_files` run only if the program can't manipulate them."),
        ]
        | UnsetType
    ) = UNSET
    only: Patterns = ()

    def request(self) -> RunRequest:
        files = self.files
        tests = self.test_files or {}
        if not _sources(files | tests):
            raise JobError(f"there are no Java files: {_SHAPE}")
        if self.protected is True and not (_sources(files) and _sources(tests)):
            raise JobError(f"protected tests must be separate from the program: {_SHAPE}")
        if not _sources(files):  # tests that bring all they need
            files = files | tests
            tests = {}
        if self.protected is True and self.is_traced:
            raise JobError("protected tests have no trace: leave out `protected`")
        candidates = tests if _sources(tests) else files
        if self.only and _sources(tests):
            tests = select_tests(tests, self.only)
        elif self.only:
            files = select_tests(files, self.only)
        unit_tests = UnitTestsAsked(files={**tests}, protected=self.protected) if tests else True
        request = replace(super().request(), files=files, unit_tests=unit_tests)
        if not self.is_traced:
            return request
        test = find_traced_test(candidates, self.only)
        return replace(request, trace=choose_trace(self.trace_lines, self.trace_last, test))

    def texts(self) -> Texts:
        """Return the sources of program and tests, to quote lines of them."""
        return _sources(self.files) | _sources(self.test_files or {})


class TestProject(Asked, frozen=True, kw_only=True):
    """The arguments of `test_project`."""

    __test__ = False  # keeps pytest from collecting it

    path: Annotated[
        str, Meta(description="A project, or a test file or folder in it, relative to the folder.")
    ] = "."
    only: Patterns = ()
    compile_only: CompileOnly = False
    java: JavaRelease | UnsetType = UNSET
    time_s: Time | UnsetType = UNSET
    memory_mib: Memory | UnsetType = UNSET
    jars: Annotated[
        tuple[str, ...],
        Meta(
            max_length=JARS_MAX,
            description="Jars that the build lacks: paths, or Maven's GROUP:ARTIFACT:VERSION.",
        ),
    ] = ()


_SHAPE = (
    'put the program into `files` as {"Bank.java": "..."}, and its test classes into `test_files` as '
    '{"BankTest.java": "..."}'
)


def _sources(files: Texts) -> Texts:
    return {name: text for name, text in files.items() if name.endswith(SOURCE_ENDING)}


_MEANT = {
    **dict.fromkeys(("code", "program", "src", "sourcecode", "text", "content", "source"), "source"),
    **dict.fromkeys(("sources", "sourcefiles"), "files"),
    **dict.fromkeys(("tests", "test", "testfile", "testclasses", "unittests", "testsource"), "test_files"),
    **dict.fromkeys(("filter", "select", "testname", "method"), "only"),
    **dict.fromkeys(("classpath", "dependencies", "libraries"), "jars"),
    **dict.fromkeys(("project", "folder", "directory"), "path"),
    **dict.fromkeys(("input", "standardinput"), "stdin"),
    **dict.fromkeys(("arguments", "argv"), "args"),
    **dict.fromkeys(("main", "class", "classname", "entry"), "main_class"),
    **dict.fromkeys(("version", "javaversion", "jdk", "release"), "java"),
    **dict.fromkeys(("timeout", "time", "timelimit", "seconds", "timeouts"), "time_s"),
    **dict.fromkeys(("breakpoints", "breakpoint", "lines"), "trace_lines"),
    **dict.fromkeys(("trace", "debug", "steps"), "trace_last"),
    **dict.fromkeys(("memory", "memorylimit", "memorymb", "heap"), "memory_mib"),
}
"""Names that assistants give to the arguments, in lower case and without `_`."""


def read(arguments: Mapping[str, Any] | None, kind: type[A]) -> A:
    """Decode the arguments of a call.

    Raises:
        JobError: an argument is unknown or wrong; the message names it and the remedy.
    """
    given = dict(arguments or {})
    known = kind.__struct_fields__
    for name in given:
        if name not in known:
            meant = _MEANT.get(re.sub("[_-]", "", name.lower()), "")
            if meant == "source" and meant not in known:
                raise JobError(f"there is no argument `{name[:80]}`: {_SHAPE}")
            if meant == "test_files" and meant not in known:
                meant = "only"
            near = [meant] if meant in known else get_close_matches(name, known, 1)
            raise JobError(
                f"there is no argument `{name[:80]}`: "
                + (f"use `{near[0]}`" if near else f"only {', '.join(sorted(known))}")
            )
    try:
        return msgspec.convert(given, kind, strict=False)
    except msgspec.ValidationError as error:
        if "missing required field" in str(error):
            raise JobError(f"there is no program: {_SHAPE}") from error
        if ".files[...]" in str(error) or ".test_files[...]" in str(error):
            raise JobError(
                'each file is given as its text: {"Main.java": "public class Main ..."}'
            ) from error
        raise JobError(plain(": ".join(explain_validation_error(error, b"{}")))) from error


_PLACE = re.compile(
    r"^\$\.(?:(limits\.(?:wall_s|cpu_s))|(limits\.memory_bytes)|(java\.version)|java\.|limits\.)?"
)
_AMOUNT = re.compile(r"\b\d{6,}\b")


def plain(text: str) -> str:
    """Return a gateway's refusal with the names of the tools' arguments in place of those of its JSON."""
    found = _PLACE.match(text)
    if found is None:
        return text
    rest = text[found.end() :]
    if found[1]:
        return f"time_s{rest}"
    if found[2]:
        return "memory_mib" + _AMOUNT.sub(lambda number: written(int(number[0]) / MIB), rest)
    return f"java{rest}" if found[3] else rest
