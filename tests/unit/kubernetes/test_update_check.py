"""The setup Job compares the installed release with its own."""

from types import SimpleNamespace

import pytest

from cluster.errors import ConfigError
from cluster.kubernetes.release import Release
from cluster.kubernetes.update_check import require_adjacent_release
from cluster.version import LEVEL


def check(**levels):
    labels = {f"jc-{role}": {"app.kubernetes.io/version": f"0.{level}.0"} for role, level in levels.items()}
    api = SimpleNamespace(read_statefulset_labels=lambda name: labels.get(name, {}))
    require_adjacent_release(api, Release("jc", "nodes.", 3, 1, {}))


def test_an_upgrade_is_refused_until_all_statefulsets_of_an_old_release_are_deleted():
    with pytest.raises(ConfigError, match=r"jc-worker has release .* `kubectl delete statefulset jc-"):
        check(peer=LEVEL - 1, worker=LEVEL - 2)
    check(peer=LEVEL - 1)


def test_a_return_goes_back_only_one_release():
    check(gateway=LEVEL + 1)
    with pytest.raises(ConfigError, match="restore the backup"):
        check(gateway=LEVEL + 2)
