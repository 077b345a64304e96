"""The file of the owner's token."""

from __future__ import annotations

import stat
from concurrent.futures import ThreadPoolExecutor

import pytest

from cluster.config.tokens import OWNER_FILE, ensure_owner_token
from cluster.errors import ConfigError


def test_concurrent_starters_get_one_token_that_only_its_user_can_read(tmp_path):
    state = tmp_path / "state"
    with ThreadPoolExecutor(8) as pool:
        (token,) = set(pool.map(ensure_owner_token, [state] * 8))
    (file,) = state.iterdir()
    assert (file.name, file.read_text()) == (OWNER_FILE, f"{token}\n")
    assert stat.S_IMODE(file.stat().st_mode) == 0o600


@pytest.mark.parametrize(
    ("text", "mode", "remedy"),
    [
        ("", 0o600, "delete the file"),
        ("jc_short", 0o600, "delete the file"),
        ("jc_" + "a" * 43, 0o644, "chmod"),
    ],
)
def test_a_weak_or_exposed_token_is_refused_with_the_remedy(tmp_path, text, mode, remedy):
    (tmp_path / OWNER_FILE).write_text(text)
    (tmp_path / OWNER_FILE).chmod(mode)
    with pytest.raises(ConfigError, match=remedy):
        ensure_owner_token(tmp_path)
