"""Records with changed voters that earlier releases wrote open whole. `stores/record.py` made them."""

import json

import msgspec
import pytest

from cluster.ids import voters_hash
from cluster.net.disk.state_file import RECORD, RecordStore
from tests.releases.stores.record import FIRST_WITH_WINDOWS
from tests.releases.stores.voters import VOTERS, locate_record
from tests.support.releases import RELEASES, is_at_least

pytestmark = pytest.mark.teaching


@pytest.mark.parametrize("version", [name for name in RELEASES if is_at_least(name, FIRST_WITH_WINDOWS)])
@pytest.mark.parametrize("peer", VOTERS)
def test_a_record_keeps_its_changed_voters_and_its_format_at_a_start(version, peer, tmp_path):
    content = locate_record(version, peer).read_bytes()
    (tmp_path / RECORD).write_bytes(content)
    released = json.loads(content)["record"]
    configured = voters_hash(released["cluster"], (1, 2, 3, 4))
    store = RecordStore(tmp_path)
    loaded = store.load(released["cluster"], peer, configured, utc_seconds=0)
    store.close()

    expected = released | {"boot": released["boot"] + 1}
    assert loaded.may_vote
    assert loaded.voter_list.voters == VOTERS
    assert json.loads(msgspec.json.encode(loaded)).items() >= expected.items()
    assert json.loads((tmp_path / RECORD).read_bytes())["record"] == expected
