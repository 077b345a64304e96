"""Build files and configurations with Checkstyle, and the marker of tests that need Debian's package."""

from types import SimpleNamespace

import msgspec
import pytest

from cluster.api.schemas import JavaAsked
from cluster.gateway.parsing.run_request import program_of
from cluster.limits import MIB, Limits
from cluster.teaching.assignments.steps.checkstyle_jars import PACKAGE_FOLDER
from cluster.teaching.scoring.model.style import Style, StyleRun
from cluster.teaching.scoring.parts.style.scorer import _Jobs

STYLE_CAPS = Limits(wall_s=120, cpu_s=60, compile_s=60)

needs_checkstyle = pytest.mark.skipif(
    not (PACKAGE_FOLDER / "checkstyle.jar").exists(),
    reason="needs the package checkstyle",
)


def plugin(configuration="", rest=""):
    inside = configuration and f"<configuration>{configuration}</configuration>"
    return f"<plugin><artifactId>maven-checkstyle-plugin</artifactId>{inside}{rest}</plugin>"


def pom(plugins, rest=""):
    return f"<project>{rest}<build><plugins>{plugins}</plugins></build></project>"


def module(name, *children, **properties):
    values = "".join(f'<property name="{key}" value="{value}"/>' for key, value in properties.items())
    return f'<module name="{name}">{values}{"".join(children)}</module>'


def configuration(*modules, **properties):
    return (
        '<!DOCTYPE module PUBLIC "-//Checkstyle//DTD Checkstyle Configuration 1.3//EN" '
        f'"https://checkstyle.org/dtds/configuration_1_3.dtd">{module("Checker", *modules, **properties)}'
    )


def style_job(jars, rules, sources, *, others=None):
    """Return the program that a gateway makes of a scorer's request, with all its jars."""
    run = StyleRun("rules.xml", {"rules.xml": rules.encode(), **(others or {})}, ("",), severity="warning")
    style = Style("any", jars, (run,), {}, limits={"cpu_s": 60, "wall_s": 120, "compile_s": 60})
    environment = SimpleNamespace(identity="", java=JavaAsked())
    task = _Jobs(style, environment).build(run, {name: text.encode() for name, text in sources.items()}, {})
    program = program_of(task.request, Limits(), STYLE_CAPS, MIB)
    return msgspec.structs.replace(program, contents=tuple(task.uploads.values()))
