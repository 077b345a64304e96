"""Throttles the retries of a tenant whose retries fail, like a circuit breaker with trial requests (W16).

Only failed retries throttle. So the retries around one bad worker stay free, however many first runs
that worker fails, and one tenant's programs can't use up the retries of another.
"""

from __future__ import annotations

from collections import OrderedDict
from math import inf

import attrs

WEIGHT = 0.2
"""The weight of the newest retry in a tenant's failure rate."""

FAILURE_RATE_MAX = 0.5
"""The failure rate above which a tenant is throttled. Four failed retries in a row exceed it."""

STREAK_MIN = 8
STREAK_MAX = 512
"""How many jobs in a row a worker must have completed for a trial retry of a throttled tenant.

The number doubles with each trial until one succeeds, so that programs that fail everywhere among many
others soon cause no further trials.
"""

QUIET_S = 5.0
"""Seconds without a failure of a tenant's jobs, after which `STREAK_MIN` suffices again."""

TRIAL_INTERVAL_S = 60.0
"""Seconds after which a throttled tenant gets a trial without any streak, which other tenants may break."""

TENANTS_MAX = 1000
"""Tenants with failed runs that are remembered."""


@attrs.define
class _TenantRetries:
    """One tenant's retries.

    Attributes:
        failure_rate: the moving average of the share that failed.
        required_streak: the streak that the next trial needs.
        failed_at: when a run of the tenant last failed, a retry or not.
        retried_at: when a retry of the tenant last failed, or a trial last began.
    """

    failure_rate: float = 0.0
    required_streak: int = STREAK_MIN
    failed_at: float = -inf
    retried_at: float = -inf


class RetryThrottle:
    """The recent results of each tenant's retries."""

    def __init__(self) -> None:
        self._tenants: OrderedDict[str, _TenantRetries] = OrderedDict()

    def is_throttled(self, tenant: str) -> bool:
        """Return whether most of the tenant's recent retries have failed."""
        retries = self._tenants.get(tenant)
        return retries is not None and retries.failure_rate > FAILURE_RATE_MAX

    def try_acquire(self, tenant: str, success_streak: int, now: float) -> bool:
        """Return whether a job of this tenant may be retried, and count the retry if it is a trial.

        Args:
            tenant: the owner of the job.
            success_streak: the most jobs that a worker which can run it has completed since its last failure.
            now: monotonic seconds.
        """
        if not self.is_throttled(tenant):
            return True
        retries = self._tenants[tenant]
        is_trial_due = now - retries.retried_at >= TRIAL_INTERVAL_S
        if success_streak < retries.required_streak and not is_trial_due:
            return False
        retries.retried_at = now
        retries.required_streak = min(2 * retries.required_streak, STREAK_MAX)
        return True

    def on_retry_succeeded(self, tenant: str) -> None:
        """Lower the tenant's failure rate, at least so far that it is not throttled until a retry fails."""
        retries = self._tenants.get(tenant)
        if retries is not None:
            retries.failure_rate = min((1 - WEIGHT) * retries.failure_rate, FAILURE_RATE_MAX)
            retries.required_streak = STREAK_MIN

    def on_run_failed(self, tenant: str, now: float, *, is_retry: bool) -> None:
        """Note the time of a failure, and raise the tenant's failure rate if the run was a retry."""
        retries = self._tenants.setdefault(tenant, _TenantRetries())
        if now - retries.failed_at >= QUIET_S:
            retries.required_streak = STREAK_MIN
        retries.failed_at = now
        if is_retry:
            retries.retried_at = now
            retries.failure_rate += WEIGHT * (1 - retries.failure_rate)
        self._tenants.move_to_end(tenant)
        if len(self._tenants) > TENANTS_MAX:
            self._tenants.popitem(last=False)
