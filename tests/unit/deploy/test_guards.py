"""The guards stop a run that would strand a store, start an empty one, or revive a token, and no other."""

import hashlib
import runpy

import pytest
import yaml

from tests.support.repository import ROOT

PLUGIN = runpy.run_path(str(ROOT / "roles/javacluster/filter_plugins/guards.py"))
FILTERS = PLUGIN["FilterModule"]().filters()

STATE = "/var/lib/javacluster"
OLD, NEW = "192.0.2.1", "192.0.2.9"
MEMBERS = [{"id": 0, "role": "gateway", "host": OLD}, {"id": 1, "role": "peer", "host": "192.0.2.2"}]
RECORD = {"old": {"id": 0, "role": "gateway", "address": OLD}}
BARE = {
    "config": "",
    "config_time": 0,
    "releases": [],
    "stores": [],
    "is_pending": False,
    "has_database": False,
    "kept_databases": [],
    "tokens": [],
    "tokens_seen": [],
}
FIRST, SECOND, THIRD = "a" * 64, "b" * 64, "c" * 64


def install(node, members=MEMBERS, gateway=None, **found):
    config = yaml.safe_dump({"node": node, "members": members, "gateway": gateway})
    return BARE | {"config": config, "config_time": 1, "releases": ["1"]} | found


OWN = install(0, stores=[STATE])
SHARED = install(0, gateway={"jobs_store_file": "/jobs-database"})
PEER = install(1)


def absent(host="old", address=OLD, number=0):
    """Return a gateway that the run does not change."""
    return {"host": host, "id": number, "address": address}


def listed(host="old", address=OLD, number=0, **intent):
    return absent(host, address, number) | {"state_directory": STATE} | intent


def guard(gateways, surveys, **options):
    return " ".join(FILTERS["javacluster_guard"](gateways, {"peer": PEER} | surveys, **options))


@pytest.mark.parametrize(
    ("gateways", "surveys", "options"),
    [
        pytest.param([listed()], {"old": BARE, "peer": BARE}, {}, id="first installation"),
        pytest.param([listed()], {"old": OWN}, {"recorded": RECORD}, id="unchanged"),
        pytest.param([absent()], {}, {"recorded": RECORD}, id="dead or outside the limit"),
        pytest.param([listed("renamed")], {"renamed": OWN}, {"recorded": RECORD}, id="renamed"),
        pytest.param([listed(address=NEW)], {"old": OWN}, {"recorded": RECORD}, id="new address"),
        pytest.param([listed(), listed("new", NEW, 5)], {"old": OWN, "new": BARE}, {}, id="second gateway"),
        pytest.param([listed()], {"old": BARE | {"releases": ["1"]}}, {}, id="interrupted before node.yml"),
        pytest.param([listed()], {"old": install(0, is_pending=True)}, {}, id="interrupted first start"),
        pytest.param([listed()], {"old": BARE | {"stores": [STATE]}}, {"recorded": RECORD}, id="after reset"),
        pytest.param([listed()], {"old": OWN | {"config": "{"}}, {}, id="damaged node.yml"),
        pytest.param([listed(has_database=True)], {"old": BARE}, {}, id="new disk beside a database"),
        pytest.param([listed(state_directory="/srv/")], {"old": OWN | {"stores": ["/srv"]}}, {}, id="moved"),
    ],
)
def test_harmless_run_goes_on(gateways, surveys, options):
    assert guard(gateways, surveys, **options) == ""


@pytest.mark.parametrize("successor", [listed("new", NEW), absent("new", NEW), listed("new", NEW, 5)])
def test_gateway_that_leaves_unretired_stops_the_run_until_it_is_declared_lost(successor):
    surveys = {"new": BARE} if "state_directory" in successor else {}
    assert f"javacluster_lost_gateways={OLD}" in guard([successor], surveys)
    assert guard([successor], surveys, may_leave_store=True)
    assert guard([successor], surveys, lost="other")
    assert guard([successor], surveys, lost=f"other, {OLD}") == ""


def test_record_shows_the_gateway_of_a_replaced_single_server():
    run = [listed("new", NEW)], {"new": BARE, "peer": BARE}
    assert "javacluster_lost_gateways=old" in guard(*run, recorded=RECORD)
    assert guard(*run, recorded=RECORD, lost=["old"]) == ""


def test_host_that_was_down_does_not_bring_back_a_retired_gateway():
    former = [*MEMBERS, {"id": 5, "role": "gateway", "host": NEW}]
    assert guard([listed()], {"old": OWN, "peer": install(1, former, config_time=0.5)}) == ""
    assert NEW in guard([listed()], {"old": OWN, "peer": install(1, former, config_time=2)})


@pytest.mark.parametrize("found", [BARE, install(0)], ids=["new machine", "state directory is empty"])
def test_gateway_without_its_store_stops_the_run_until_it_is_declared_lost(found):
    assert "old would start with an empty job store" in guard([listed()], {"old": found})
    assert guard([listed()], {"old": found}, lost="old") == ""


@pytest.mark.parametrize(
    ("found", "intent", "remedy"),
    [
        (OWN, {"has_database": True}, "move_store.yml"),
        (OWN, {"state_directory": "/srv"}, f"behind in {STATE}"),
        (OWN | {"stores": ["/srv", STATE]}, {"state_directory": "/srv"}, f"behind in {STATE}"),
        (SHARED, {}, "Name it again"),
    ],
)
def test_switch_to_another_store_needs_consent(found, intent, remedy):
    assert remedy in guard([listed(**intent)], {"old": found})
    assert guard([listed(**intent)], {"old": found}, may_leave_store=True) == ""


@pytest.mark.parametrize(
    ("database", "is_same"),
    [
        ("host=db1 dbname=jobs password=new-secret", True),
        ("dbname = 'jobs' host=db2,db1", True),
        ("postgresql://user:new-secret@db1:5432,db2/jobs?sslmode=require", True),
        ("host=db1 dbname=other password=new-secret", False),
        ("postgresql://user:new-secret@db2/jobs", False),
    ],
)
def test_database_is_told_by_its_name_and_hosts(database, is_same):
    gateway = listed(has_database=True, database=database, former_database="host=db1 dbname=jobs password=x")
    problem = guard([gateway], {"old": SHARED})
    assert (problem == "") == is_same
    assert "secret" not in problem


def test_only_gateway_is_not_retired():
    assert "add a successor" in guard([absent()], {"old": OWN}, retired=["old"], may_leave_store=True)


def test_successor_of_a_retired_gateway_needs_its_store():
    def replace(surveys, has_database=False, **options):
        gateways = [absent(), listed("new", NEW, 5, has_database=has_database)]
        return guard(gateways, {"new": BARE} | surveys, retired=["old"], **options)

    assert "old has the jobs and grades" in replace({"old": OWN})
    assert "old has the jobs and grades" in replace({"old": OWN}, has_database=True)
    assert replace({"old": OWN}, may_leave_store=True) == ""
    assert replace({"old": SHARED}, has_database=True) == ""
    assert "javacluster_lost_gateways=old" in replace({})
    assert replace({}, lost="old", recorded=RECORD) == ""
    assert replace({"old": OWN, "new": install(5, stores=[STATE])}) == ""


def test_replicated_database_is_not_replaced_by_an_empty_one():
    def run(gateway, first, second=BARE):
        surveys = {"old": gateway, "a": first} | ({"b": second} if second else {})
        return guard([listed(has_database=True)], surveys, database_hosts=["a", "b"])

    assert "would get an empty one" in run(SHARED, BARE)
    assert "/kept" in run(BARE, BARE | {"kept_databases": ["/kept"]})
    assert run(BARE, BARE) == ""
    assert run(SHARED, BARE | {"has_database": True}) == ""
    assert run(SHARED, BARE, second=None) == ""


def test_only_a_token_that_a_gateway_has_had_and_lost_is_refused():
    found = OWN | {"tokens": [SECOND], "tokens_seen": [FIRST, SECOND]}
    assert guard([listed(tokens=[SECOND, THIRD])], {"old": found}) == ""
    assert guard([listed(tokens=[])], {"old": found}) == ""
    assert "begin with aaaaaaaa." in guard([listed(tokens=[FIRST, SECOND])], {"old": found})


def test_new_gateway_does_not_get_a_token_that_another_one_has_revoked():
    surveys = {"old": OWN | {"tokens_seen": [FIRST]}, "new": BARE}
    assert "aaaaaaaa" in guard([absent(), listed("new", NEW, 5, tokens=[FIRST])], surveys)


def test_hashes_are_those_of_the_file_without_its_comments_and_of_the_owner():
    text = f"tokens:\n# - sha256: {FIRST}\n- {{name: course, sha256: '{SECOND}'}}\n"
    assert FILTERS["javacluster_hash_tokens"](text, "jc_1\n") == [SECOND, hashlib.sha256(b"jc_1").hexdigest()]
