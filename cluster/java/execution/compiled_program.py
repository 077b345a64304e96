"""Compiles a program and finds the class to start."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial

import attrs
import msgspec

from cluster.java.compile.declaration_line import locate_hint
from cluster.java.compile.entry_errors import NoEntry
from cluster.java.compile.entry_point import Entry, Search
from cluster.java.compile.library_errors import add_jar_hint, refuse_lombok
from cluster.java.compile.main_methods import MAIN
from cluster.java.compile.module_warnings import add_module_warnings
from cluster.java.compile.start_hints import describe_assertions, describe_other_mains, has_assertions
from cluster.java.compile.wrapped_program import wrap_program
from cluster.java.execution.harness_parts import compile_harness_part
from cluster.java.execution.job_run import JobRun
from cluster.java.execution.support_files import (
    add_binaries,
    build_compiler_options,
    list_jars,
    may_vary,
    provides,
)
from cluster.java.vm.one_shot import JvmTask
from cluster.java.vm.pool_key import PoolKey
from cluster.java.vm.protocol import CRASHED, FAILED, CompilerResponse, describe_first_error
from cluster.java.windows.console_dialogs import redirect_dialogs
from cluster.java.windows.screen_api import mentions_toolkit
from cluster.java.windows.sound import (
    SERVICE_FILES,
    create_test_services,
    mentions_sound_device,
    redirect_time,
)
from cluster.java.windows.toolkit_jars import ToolkitJars
from cluster.java.windows.usage import DisplayMode, find_usage
from cluster.limits import MIB
from cluster.wire.jobs import Compilation, DataFile, Input, JobResult, Verdict
from cluster.wire.windows import Display

_SEARCHED_BYTES_MAX = MIB
"""Class files that are searched in one turn of the reactor."""


@attrs.frozen
class CompiledProgram:
    compilation: Compilation
    classes: Mapping[str, bytes]
    display_mode: DisplayMode = DisplayMode.HEADLESS
    services: Mapping[str, bytes] = attrs.Factory(dict)

    def task(self, work: JobRun, key: PoolKey, given: Input, files: tuple[DataFile, ...]) -> JvmTask:
        """Return the program with one input and these data files, for a JVM with this key."""
        return JvmTask(
            entry=Entry(self.compilation.main_class, self.compilation.entry),
            classes=self.classes,
            given=given,
            limits=work.limits,
            files=add_binaries(work.program, files),
            options=work.options,
            stack_room=key.stack_room,
            jars=list_jars(work.program),
            return_files=work.program.return_files,
            services=self.services,
        )


async def compile_program(work: JobRun) -> JobResult | CompiledProgram:
    """Compile the program of a job; return the job's result instead if it can't be started.

    Fails with WorkerUnavailable as `JobRun.compile` does.
    """
    program = work.program
    if refusal := refuse_lombok(program.sources, program.support):
        return refusal
    wrapped = wrap_program(program)
    compiled = await work.compile(
        wrapped.sources if wrapped else program.sources, build_compiler_options(program)
    )
    if isinstance(compiled, JobResult):
        return compiled
    compilation, response = wrapped.restore(*compiled) if wrapped else compiled
    if response.status == CRASHED:
        compilation = msgspec.structs.replace(compilation, crashed=True)
        return JobResult(Verdict.COMPILE_ERROR, response.crash, compilation)
    if response.status == FAILED:
        compilation, message = add_jar_hint(program, compilation, describe_first_error(response))
        return JobResult(Verdict.COMPILE_ERROR, message, compilation)
    files = [source.name for source in program.sources]
    wanted = program.main_class
    expected = program.options.expected_class
    if expected and not wanted and program.support is not None and not _is_compiled(expected, response):
        is_provided = await work.in_thread(provides, program.support, expected)
        wanted = expected if is_provided else ""
    search = Search(wanted, expected, program.options.prefers_run, work.toolchain.release)
    entry_point = await work.entry_finder.choose(response, search, files)
    if isinstance(entry_point, NoEntry) and _may_be_in_jar(work, wanted, response):
        entry_point = Entry(wanted.replace("/", "."), MAIN)
    if isinstance(entry_point, NoEntry):
        text = f"{response.text}error: {entry_point.message}\n"
        compilation = msgspec.structs.replace(
            compilation, text=text, hints=(locate_hint(entry_point, program.sources),)
        )
        return JobResult(Verdict.COMPILE_ERROR, entry_point.message, compilation)
    hints = describe_other_mains(entry_point)
    options = program.options
    has_chosen_assertions = options.assertions or options.assertions_off
    if not has_chosen_assertions and has_assertions(response.classes.values()):
        hints += await work.in_thread(describe_assertions, program.sources)
    compilation = msgspec.structs.replace(
        add_module_warnings(program, compilation),
        hints=hints,
        main_class=entry_point.main_class,
        entry=entry_point.kind,
        varies=may_vary(program, response) or not _is_compiled(entry_point.main_class, response),
    )
    return await _add_display(work, CompiledProgram(compilation, {**response.classes, **response.beside}))


async def _add_display(work: JobRun, compiled: CompiledProgram) -> JobResult | CompiledProgram:
    """Return the program as its `display` needs it. The cached classes stay as they are."""
    if work.options.display is Display.NONE or not _may_use_devices(work, compiled):
        return compiled
    compilation = compiled.compilation
    jars = ToolkitJars(work.program, work.jar_cache)
    usage = await work.in_thread(
        find_usage, work.options.display, compilation.main_class, compiled.classes, jars.read_class
    )
    compilation = msgspec.structs.replace(compilation, hints=(*compilation.hints, *usage.hints))
    program = CompiledProgram(compilation, compiled.classes, usage.mode)
    result: JobResult | CompiledProgram = program
    if usage.mode.has_console:
        result = await _add_console(work, program)
    if usage.has_sound and isinstance(result, CompiledProgram):
        result = await _add_sound(work, result)
    return result


async def _add_sound(work: JobRun, compiled: CompiledProgram) -> JobResult | CompiledProgram:
    devices = await compile_harness_part(work, "sound", "the silent mixer")
    if isinstance(devices, JobResult):
        return devices
    if not _may_be_test(work):
        return attrs.evolve(compiled, classes={**compiled.classes, **devices}, services=SERVICE_FILES)
    redirect = partial(redirect_time, compiled.classes)
    classes = await work.entry_finder.read(redirect, compiled.classes.values())
    create = partial(create_test_services, compiled.classes, work.limits.wall_s)
    services = await work.entry_finder.read(create, compiled.classes.values())
    return attrs.evolve(compiled, classes={**classes, **devices}, services=services)


def _may_be_test(work: JobRun) -> bool:
    """Return whether a job has the only display of tests. One without expected outputs has no other mark."""
    return work.options.display is Display.CONSOLE and work.dialogue is None and work.options.trace is None


async def _add_console(work: JobRun, compiled: CompiledProgram) -> JobResult | CompiledProgram:
    compilation = compiled.compilation
    dialogs = await compile_harness_part(work, "dialogs", "the console for dialogs")
    if isinstance(dialogs, JobResult):
        return dialogs
    redirect = partial(redirect_dialogs, compiled.classes)
    redirected = await work.entry_finder.read(redirect, compiled.classes.values())
    is_scanned = not list_jars(work.program) and compilation.main_class.replace(".", "/") in compiled.classes
    compilation = msgspec.structs.replace(compilation, varies=redirected.varies or not is_scanned)
    return CompiledProgram(compilation, {**redirected.classes, **dialogs}, compiled.display_mode)


def _may_use_devices(work: JobRun, compiled: CompiledProgram) -> bool:
    """Return whether a program may need a screen or sound, without parsing a class."""
    classes = compiled.classes.values()
    has_further_code = work.program.support is not None or work.options.libraries
    if has_further_code or sum(map(len, classes)) > _SEARCHED_BYTES_MAX:
        return True
    return any(mentions_toolkit(data) or mentions_sound_device(data) for data in classes)


def _is_compiled(name: str, response: CompilerResponse) -> bool:
    internal_name = name.replace(".", "/")
    return internal_name in response.classes or internal_name in response.beside


def _may_be_in_jar(work: JobRun, wanted: str, response: CompilerResponse) -> bool:
    """Return whether the main class may be in a jar, like a test runner. If it is not, the JVM reports that.

    A library's class has a package. A name without one is mistyped, and gets a list of the program's classes.
    """
    wanted = wanted.replace(".", "/")
    if not wanted or _is_compiled(wanted, response):
        return False
    return bool(list_jars(work.program) or ("/" in wanted and work.options.libraries))
