"""The last release's real code uses a store of today, until data that it would misread locks it out."""

import contextlib

import attrs
import psycopg
import pytest

from cluster.api.exercises import Rules
from cluster.errors import UpdateIncomplete
from cluster.gateway.store.lanes import Lane
from cluster.gateway.store.records import JobSpec, pack
from cluster.teaching.exercise_server.store import exercises
from cluster.teaching.scoring.published.version import decode_version, encode_version
from cluster.wire.jobs import Program, Source, UnitTests
from tests.releases.stores.databases import HERE, database_fixture, start_process  # noqa: F401 (a fixture)
from tests.support import postgres
from tests.support.exam_world import PARTS, build_exam, locate
from tests.support.exercise_world import build_version, describe_publication
from tests.support.gradebook_world import GradebookWorld
from tests.support.postgres_store import gateway_fixture, lanes_fixture, server_fixture  # noqa: F401 (fixtures)
from tests.support.releases import LAST

pytestmark = pytest.mark.exhaustive

shared = pytest.mark.parametrize("database", [pytest.param("postgres", marks=postgres.needed)], indirect=True)

IMPORTS = """from cluster.api.exercises import Rules
from cluster.assessment.published.version import decode_version
from cluster.exercises.store import exercises"""
OPENS = "engine = connect(); perform(engine); engine.close()"
READS_PENALTY = "result = perform(engine, lambda: exercises.find(engine.execute, 'e').rules.late_penalty)"
SETS_PENALTY = "perform(engine, lambda: exercises.set_rules(engine.execute, 'e', Rules(late_penalty=30)))"
NEWER = "newer release (format 11"


@pytest.fixture
def last(database):
    """Runs code of the last release. The store has an exercise, and only today's code has opened it."""
    with database.transaction() as engine:
        record = exercises.ExerciseRecord(
            "e", "", "bank", exercises.VersionRecord(1, "Bank", 10.0, False), Rules(late_penalty=10)
        )
        exercises.add_version(engine, record, b"")
    with start_process(database) as run:
        assert run(IMPORTS) is None
        yield run


def lock_out(database):
    with database.transaction() as engine:
        engine.lock_out_last_release()


def restore_with(last, database, file):
    arguments = f"Path({str(file)!r}), {{}}Path({str(database.file)!r})"
    if database.kind == "sqlite":
        return last(f"backup.restore({arguments.format('')})")
    restore = f"postgres_backup.restore({arguments.format('database, ')}, replace=True)"
    return last(f"with postgres_backup.connect(ADDRESS, 'demo') as database: {restore}")


def test_each_release_reads_the_rules_that_the_other_has_changed(database, last):
    assert last(f"engine = connect(); {READS_PENALTY}") == 10
    for penalty in (20, 0):
        assert last(f"{SETS_PENALTY}; engine.close()") is None
        with database.transaction() as engine:
            assert exercises.find(engine.execute, "e").rules.late_penalty == 30
            exercises.set_rules(engine, "e", Rules(late_penalty=penalty))
        assert last(f"engine = connect(); {READS_PENALTY}") == penalty


@pytest.mark.parametrize("database", ["sqlite"], indirect=True)
def test_the_last_release_reads_todays_encoding_of_its_versions_and_of_a_protected_job(database):
    database.load(HERE / f"{LAST}-sqlite.sql")
    with start_process(database) as last:
        last(IMPORTS)
        for (stored,) in database.query("SELECT data FROM versions"):
            version = decode_version(stored)
            todays = encode_version(attrs.evolve(version, rubric=attrs.evolve(version.rubric, warnings=())))
            new, old = (f"decode_version({data!r}).rubric.items" for data in (todays, stored))
            assert last(f"result = {new} == {old}") is True  # decoding adds protection, and keeps the tests
        job = pack(JobSpec(Program((Source("", "x"),), unit_tests=UnitTests(protected=True))))
        assert last(f"result = records.unpack_spec({job!r}).program.unit_tests.protected") is True


@pytest.mark.parametrize("database", ["sqlite"], indirect=True)
def test_the_last_release_refuses_a_version_whose_test_jars_it_would_give_to_submissions(last):
    version = build_version()
    assignment = attrs.evolve(version.rubric.assignment, jars={"cases.jar": b""})

    def decode(**changes):
        rubric = attrs.evolve(version.rubric, assignment=attrs.evolve(assignment, **changes))
        return last(f"decode_version({encode_version(attrs.evolve(version, rubric=rubric))!r})")

    assert decode() is None
    assert "a newer release made it" in decode(test_jars=("cases.jar",))


def test_the_last_release_is_locked_out_of_the_store_and_its_backups_until_an_earlier_one_is_restored(
    database, last, tmp_path
):
    with contextlib.suppress(ZeroDivisionError), database.transaction() as engine:
        engine.lock_out_last_release()
        raise ZeroDivisionError  # the write that asked for it is refused
    assert last(OPENS) is None
    database.back_up(tmp_path / "earlier")

    for _again in range(2):
        lock_out(database)
    assert NEWER in last(OPENS)
    database.back_up(tmp_path / "later")
    assert NEWER in restore_with(last, database, tmp_path / "later")
    with database.transaction() as engine:
        exercises.set_rules(engine, "e", Rules(late_penalty=20))

    database.restore(tmp_path / "earlier")
    assert last(f"engine = connect(); {READS_PENALTY}; engine.close()") == 10
    assert restore_with(last, database, tmp_path / "earlier") is None
    database.restore(tmp_path / "later")
    assert NEWER in last(OPENS)


@shared
def test_a_live_gateway_of_the_last_release_keeps_its_triggers_and_prevents_the_lock_out(database, last):
    assert last("engine = connect(); perform(engine)") is None
    with pytest.raises(UpdateIncomplete, match=r"gateway 9 runs the previous release.*update or stop it"):
        lock_out(database)
    assert "mark_result" in database.describe_schema()
    assert last(f"{READS_PENALTY}; engine.close()") == 10
    with database.transaction():
        assert "mark_result" not in database.describe_schema()
    lock_out(database)


@shared
@pytest.mark.parametrize(
    ("kind", "work"),
    [
        ("PostgresEngine", "result = perform(engine)"),
        ("ExercisesEngine", READS_PENALTY),
        ("ExercisesEngine", "perform(engine, lambda: engine.execute('UPDATE grades SET held = 1'))"),
    ],
    ids=["lease", "read", "write"],
)
def test_a_session_that_checked_the_format_before_the_lock_out_can_do_nothing(database, last, kind, work):
    """Its gateway is starting, or was paused for longer than its lease."""
    checks = "engine._connection.connect(); engine._verify_session()"
    assert last(f"engine = connect({kind}); {checks}") is None
    lock_out(database)
    assert last(work).startswith("StorageError")
    assert NEWER in last(work)


@shared
def test_a_backup_delays_the_lock_out_and_blocks_no_other_work(database, last, lanes):
    assert last(OPENS) is None
    gateway = lanes()
    with psycopg.connect(database.address) as reader:
        reader.execute("SELECT 1 FROM exercises")
        with pytest.raises(UpdateIncomplete, match="a backup"):
            gateway.do(Lane.EXERCISES, lambda store: store.engine.lock_out_last_release())
        gateway.do(Lane.EXERCISES, lambda store: exercises.set_rules(store.engine, "e", Rules()))
    gateway.do(Lane.EXERCISES, lambda store: store.engine.lock_out_last_release())
    assert NEWER in last(OPENS)


@shared
@pytest.mark.parametrize(
    "settings", [{"sealed": True}, {"manual": PARTS}, None], ids=["seal", "parts", "comment"]
)
def test_a_seal_or_marks_get_409_beside_the_last_release_and_then_lock_it_out(database, gateway, settings):
    world = GradebookWorld(gateway())
    world.solve(world.first, "v2=1")
    comment = {"revision": 0, "comments": [{"file": "Main.java", "line": 1, "text": "Good"}]}
    request = ("PATCH", f"{world.path}{locate(world.first, 1)}/marks", "ann", comment)
    if settings:
        request = ("POST", "/v1/exercises", "ann", describe_publication(version=build_exam(3, **settings)))
    with start_process(database) as last:
        assert last("engine = connect(); perform(engine)") is None
        status, problem = world.call(*request)
        assert (status, "update or stop it" in problem["detail"]) == (409, True)
        assert (world.ask("GET")["version"], "marks" in world.ask("GET", locate(world.first, 1))) == (
            2,
            False,
        )
        last("engine.close()")
        assert world.call(*request)[0] == 200
        assert NEWER in last(OPENS)
