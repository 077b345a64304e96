"""Reads and verifies an uploaded folder with the code of `publish`, and reports what that has found."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from itertools import islice
from pathlib import Path

import attrs
import msgspec

from cluster.errors import ClusterError, ConfigError
from cluster.projects.named_paths import refuse_outside_paths
from cluster.projects.resolver import refuse_maven
from cluster.teaching.api.authoring import (
    CheckedTest,
    CheckReport,
    FileUse,
    Folder,
    OpenedFolder,
    SettingFault,
)
from cluster.teaching.api.exercises import PublicFile
from cluster.teaching.api.reader_messages import CheckedFolder
from cluster.teaching.assignments.folder import read_assignment
from cluster.teaching.assignments.statement_files import STATEMENTS, Statement, read_statement
from cluster.teaching.authoring.channel import Channel
from cluster.teaching.authoring.cluster_calls import ClusterCalls
from cluster.teaching.authoring.folder_files import write_directory
from cluster.teaching.authoring.publication import prepare_version
from cluster.teaching.authoring.setting_faults import locate_problems
from cluster.teaching.authoring.starter_points import describe_starter
from cluster.teaching.scoring.model.assignment import Assignment
from cluster.teaching.scoring.model.settings import find_settings_file
from cluster.teaching.scoring.points.case_inputs import describe_expected, describe_input
from cluster.teaching.scoring.points.gate import Doubtful
from cluster.teaching.scoring.points.grades import Grade
from cluster.teaching.scoring.points.rubric import Rubric, build_items, check_patterns
from cluster.teaching.scoring.points.weights import describe_points
from cluster.teaching.scoring.published.kept_files import keep_folder
from cluster.teaching.scoring.published.version import Version, describe_task, encode_version
from cluster.teaching.scoring.statement.attachments import Attachment
from cluster.teaching.scoring.statement.renderer import render_statement

_PARENT = "assignment"
_NO_MAVEN = (
    "the gateway fetches no libraries. Put the jars into the folder `lib` and write `dependencies: []` in "
    "assignment.yml, use a library of the cluster, or run `javacluster publish` on a computer with Maven"
)


def _hide(directory: Path, text: str) -> str:
    """Return a message without the directories of this machine."""
    for each in (directory / _PARENT, directory):
        text = text.replace(f"{each}/", "").replace(str(each), "..")
    return text


@contextlib.contextmanager
def _enter(folder: Folder, directory: Path) -> Iterator[Path]:
    """Write a folder into the private directory, and explain what the seal will keep from the body."""
    parent = directory / _PARENT
    parent.mkdir()
    write_directory(folder, parent)
    try:
        with contextlib.chdir(parent), refuse_maven(_NO_MAVEN), refuse_outside_paths(parent / folder.name):
            yield Path(folder.name)
    except Doubtful as error:
        doubts = [msgspec.structs.replace(each, cause=_hide(directory, each.cause)) for each in error.doubts]
        raise Doubtful(doubts, error.settings) from error
    except ClusterError as error:
        raise ConfigError(_hide(directory, str(error))) from error


def open_folder(folder: Folder, directory: Path) -> OpenedFolder:
    """Return the roles of a folder's files, or why it is no assignment.

    Raises:
        ConfigError: it exceeds a limit, or has or names a path that leaves it.
    """
    paths = sorted((*folder.files, *folder.files_base64))
    statements = (path for name in STATEMENTS for path in paths if path.lower() == name)
    roles: tuple[FileUse, ...] = ()
    errors: tuple[str, ...] = ()
    tests: tuple[CheckedTest, ...] = ()
    faults: tuple[SettingFault, ...] = ()
    with _enter(folder, directory) as place:
        try:
            assignment = read_assignment(place, run_validators=True)  # reading runs none
        except ConfigError as error:
            errors = tuple(_hide(directory, each) for each in error.problems)
        else:
            roles = _list_roles(assignment)
            tests, faults = _inspect_tests(assignment)
    return OpenedFolder(folder, find_settings_file(paths), next(statements, ""), roles, errors, tests, faults)


def _inspect_tests(assignment: Assignment) -> tuple[tuple[CheckedTest, ...], tuple[SettingFault, ...]]:
    """Return the unit tests that the sources declare, and the settings that name no test."""
    tests: tuple[CheckedTest, ...] = ()
    try:
        items = build_items(assignment, None, is_solution=False)
        count = sum(bool(item.unit) for item in items)  # the unit tests come first
        tests = tuple(islice(_list_tests(Rubric(assignment, items)), count))
        list(check_patterns(assignment.settings, items))
    except ConfigError as error:  # a check reports those problems that concern no setting
        return tests, tuple(locate_problems(error.problems, msgspec.structs.asdict(assignment.settings)))
    return tests, ()


def check_folder(folder: Folder, directory: Path, channel: Channel) -> CheckedFolder:
    """Return the version of a folder, which keeps its files.

    Raises:
        ConfigError: as `open_folder` and `prepare_version` do.
    """
    read: list[Assignment] = []
    verified: list[Grade] = []
    cluster = ClusterCalls(channel)

    with _enter(folder, directory) as place:
        version, warnings = prepare_version(
            place, cluster.grade, on_read=read.append, on_verified=verified.append
        )
        advice = tuple(line for grade in verified for line in cluster.advise_time_limit(grade))
        content = encode_version(keep_folder(version, folder))
        statement = read_statement(place, [])
    rubric = version.rubric
    attachments = _locate_attachments(version, statement)
    public = Folder.of("", {each.name: each.content for each in version.files})
    report = CheckReport(
        title=describe_task(version).title,
        points_max=version.total,
        protected=rubric.policy.is_protected,
        points=describe_points(rubric),
        warnings=tuple(dict.fromkeys(_hide(directory, each) for each in warnings)),
        advice=advice,
        tests=tuple(_list_tests(rubric)),
        statement=render_statement(version.statement, attachments).html,
        files=tuple(
            PublicFile(each.name, public.files.get(each.name), each.locked) for each in version.files
        ),
        attachments=tuple(each.id for each in attachments.values()),
        faulty=tuple(each.name for each in rubric.assignment.faulty),
        roles=_list_roles(read[0]),
        starter=describe_starter(verified[0].rubric or rubric),
    )
    return CheckedFolder(content, report)


def _list_roles(assignment: Assignment) -> tuple[FileUse, ...]:
    return tuple(FileUse(each.path, str(each.role), each.describe_reason()) for each in assignment.files)


def _locate_attachments(version: Version, statement: Statement) -> dict[str, Attachment]:
    """Return the statement's files, each with its path in the folder as its id."""
    return {
        target: attrs.evolve(Attachment.of(content), id=statement.locate(target))
        for target, content in version.attachments
    }


def _list_tests(rubric: Rubric) -> Iterator[CheckedTest]:
    grouped = {position for group in rubric.groups for position in group.members}
    cases = iter(rubric.assignment.cases)
    for position, item in enumerate(rubric.items):
        points = None if position in grouped else item.points
        if item.unit:
            yield CheckedTest(item.key, "unit", item.hidden, points)
            continue
        case = next(cases)
        yield CheckedTest(
            name=item.key,
            kind="call" if case.call else "input",
            hidden=item.hidden,
            points=points,
            input=describe_input(case),
            output="\n".join(describe_expected(case)),
            derived=case.is_derived,
        )
