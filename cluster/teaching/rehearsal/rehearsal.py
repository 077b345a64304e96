"""Publishes the temporary exercise, has the class work on it, and removes it."""

from __future__ import annotations

import asyncio
import contextlib
import resource
import secrets
import signal
from collections.abc import Iterator
from pathlib import Path
from types import FrameType

from cluster.client import Client, token_of_environment
from cluster.errors import ClusterError, EnvironmentFault
from cluster.local.processes import raise_open_files
from cluster.teaching.api.exercises import Enrolment, RulesAsked
from cluster.teaching.client.exercises import Exercises
from cluster.teaching.rehearsal.classroom import Classroom, Target
from cluster.teaching.rehearsal.figures import Report
from cluster.teaching.rehearsal.material import Material
from cluster.teaching.rehearsal.preparation import prepare
from cluster.teaching.rehearsal.scenes import Plan
from cluster.teaching.scoring.published.version import Version
from cluster.tools.bench.temporary import temporary_cluster
from cluster.tools.load_driver import Log

FILES_PER_STUDENT = 4
"""Connections for a run, a draft, a check and a completion."""


def measure(plan: Plan, gateway: str | None, assignment: Path | None, base_port: int, log: Log) -> Report:
    """Rehearse at a gateway, or else on a temporary cluster.

    Raises:
        ClusterError: the exercise can't be published, or this process may not open enough connections.
    """
    require_open_files(plan.students)
    with contextlib.ExitStack() as cleanup:
        for number in (signal.SIGTERM, signal.SIGHUP):
            if signal.getsignal(number) is signal.SIG_DFL:  # they would leave the exercise behind
                signal.signal(number, interrupt)
                cleanup.callback(signal.signal, number, signal.SIG_DFL)
        if gateway:
            target = Target(gateway)
            client = Client(gateway, token=token_of_environment() or "")
        else:
            log("starting a cluster")
            cluster = cleanup.enter_context(temporary_cluster(base_port))
            gateway_pid, *peer_pids = cluster.pids().values()
            target = Target(cluster.gateway_url, gateway_pid, tuple(peer_pids))
            client = Client(target.url)
        log("verifying the assignment")
        version, material = prepare(client, assignment, plan.cpu_s, log)
        return rehearse(target, client.exercises, version, material, plan, log)


def interrupt(number: int, frame: FrameType | None) -> None:
    """Raise KeyboardInterrupt for a signal, but not within a task, for which asyncio would log it."""
    try:
        loop = asyncio.get_running_loop()
    except RuntimeError:
        raise KeyboardInterrupt from None
    loop.call_soon_threadsafe(signal.default_int_handler, number, frame)


def require_open_files(students: int) -> None:
    """Raise this process's limit; raise `EnvironmentFault` if it stays too low for the students."""
    raise_open_files()
    allowed, _hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    needed = FILES_PER_STUDENT * students
    if allowed < needed:
        raise EnvironmentFault(
            f"this process may have {allowed} files open and needs {needed} for {students} students: "
            "raise `ulimit -n`"
        )


def rehearse(
    target: Target, exercises: Exercises, version: Version, material: Material, plan: Plan, log: Log
) -> Report:
    """Play the plan's scenes in a temporary exercise."""
    with publish_temporarily(exercises, version, log) as exercise:
        students = exercises.enrol(exercise, [Enrolment(id=str(number)) for number in range(plan.students)])
        credentials = [student.credential or "" for student in students]
        return asyncio.run(Classroom(target, plan, log).rehearse(exercise, credentials, material))


@contextlib.contextmanager
def publish_temporarily(exercises: Exercises, version: Version, log: Log) -> Iterator[str]:
    """Yield the id of a new exercise. It has no practice link, as it may have the tasks of a real exam."""
    name = f"rehearsal-{secrets.token_hex(8)}"
    log(f"publishing the exercise {name}")
    try:
        yield exercises.publish(name, version, RulesAsked(practice=False)).id
    finally:
        try:
            # By its name, as Ctrl-C may come before the response with its id.
            if published := exercises.find(name):
                exercises.delete(published.id)
                log(f"removed the exercise {name}")
        except (ClusterError, KeyboardInterrupt) as error:  # the report must not be lost with it
            cause = str(error) or "interrupted"
            log(f"the exercise may remain ({cause}): `javacluster exercises delete {name}` removes it")
