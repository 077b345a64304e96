"""Chooses the limits of a package's runs, and verifies that the cluster allows them."""

from __future__ import annotations

import math

from cluster.api.capacity import STACKS, find_shortfalls
from cluster.api.requests import list_given
from cluster.api.schemas import Runtimes
from cluster.api.uploads import PART_BYTES
from cluster.errors import ConfigError
from cluster.limits import LIMIT_RANGES, MIB
from cluster.teaching.scoring.model.problem import ContestProblem, Limits
from cluster.teaching.scoring.model.settings import Settings

STACK_BYTES = 64 * MIB
OUTPUT_BYTES = 8 * MIB
MEMORY_BYTES = 2048 * MIB
"""The usual values of contest systems. Unless the package states them, the cluster's maximum caps them."""

OUTPUT_BYTES_MAX = next(most for name, _least, most in LIMIT_RANGES if name == "output_bytes")
"""No setting allows more. A larger stated limit is lowered to it if every answer fits twice."""

CALIBRATION_CPU_S = 60.0
"""The limit of accepted solutions while the time limit is derived from them."""


def choose_limits(problem: ContestProblem, settings: Settings, runtimes: Runtimes) -> dict[str, float]:
    """Return the `limits` of requests; `cpu_s` is missing if nobody states it.

    Raises:
        ConfigError: the cluster allows less than the package needs.
    """
    maximum = runtimes.limits_max or runtimes.limits
    stated = problem.limits
    limits: dict[str, float] = {
        **dict.fromkeys(STACKS, STACK_BYTES),
        "memory_bytes": stated.memory_bytes or min(MEMORY_BYTES, maximum.memory_bytes),
        "output_bytes": stated.output_bytes or min(OUTPUT_BYTES, maximum.output_bytes),
    }
    if stated.cpu_s:
        limits["cpu_s"] = stated.cpu_s
    if stated.compile_s and stated.compile_s > runtimes.limits.compile_s:
        limits["compile_s"] = stated.compile_s
    largest_input = max(test.input.size for test in problem.tests)
    largest_answer = max((test.answer for test in problem.tests), key=lambda file: file.size)
    if not problem.validators and not stated.output_bytes:
        limits["output_bytes"] = max(limits["output_bytes"], min(largest_answer.size, OUTPUT_BYTES))
    if 2 * largest_answer.size <= OUTPUT_BYTES_MAX:
        limits["output_bytes"] = min(limits["output_bytes"], OUTPUT_BYTES_MAX)
    file_bytes: float = largest_input if problem.input_file else 0
    if problem.output_file:
        file_bytes += limits["output_bytes"]
    if file_bytes > runtimes.limits.tmp_bytes:
        limits["tmp_bytes"] = file_bytes + MIB
    limits |= list_given(settings.limits)
    if shortfalls := find_shortfalls(runtimes, limits):
        raise ConfigError(*shortfalls, "to judge with lower limits, set `limits` in assignment.yml")
    if shortfalls := find_shortfalls(runtimes, {}, input_bytes=largest_input):
        path = next(test.input.path for test in problem.tests if test.input.size == largest_input)
        raise ConfigError(*(f"{path}: {line}" for line in shortfalls))
    if largest_answer.size > PART_BYTES and not problem.native_validators:
        raise ConfigError(f"{largest_answer.path}: answers above {PART_BYTES // MIB} MiB are not supported")
    return limits


def derive_time_limit(limits: Limits, slowest_s: float) -> float:
    """Return the time limit that follows from the slowest accepted solution."""
    steps = math.ceil(slowest_s * limits.time_multiplier / limits.time_resolution_s)
    return max(steps, 1) * limits.time_resolution_s
