"""Measures how many jobs and drafts gateways and their store pass, with simulated workers that run nothing.

    python -m tests.manual.request_rates [--delay-ms 2] [--beside 0.10.0] [--seconds 10] [PART ...]

A client of `/v1/jobs` submits one job, and then waits for its result. Both stores sync their commits to disk.
A proxy delays each response of PostgreSQL, and counts the round trips, also those of background work.
"""

import argparse
import asyncio
import statistics
import time
import uuid
from contextlib import closing, contextmanager
from pathlib import Path

import msgspec
import psycopg

from cluster.teaching.api.exercises import AttemptResult, SubmittedFiles
from cluster.teaching.exercise_server.store.attempts import StoredResults, encode_files
from cluster.tools.bench.usage import cpu_seconds
from tests.support.core.simulated_cluster import simulated_cluster
from tests.support.releases import RELEASES, ROOT, source_of
from tests.support.store import postgres
from tests.support.store.database_proxy import proxied
from tests.support.teaching.store_load import Client, Student, call, find_token, open_exam, run_stored_job

BASE_PORT = 23400
CLIENTS = 32
WARM_UP_S = 1.5
TERM_ATTEMPTS = 50
"""Stored attempts of each student in the part `export`."""
EXPORT_PAUSE_S = 2.0
DURABLE = ("fsync=on", "synchronous_commit=on", "full_page_writes=on", "shared_buffers=128MB")


def make_source():
    return f"class A {{}} // {uuid.uuid4()}"


async def run_directly(submitter, _waiter):
    result = await submitter.call("/v1/run", {"source": make_source()})
    assert result["verdict"] == "ok", result


async def run_stored(submitter, waiter):
    await run_stored_job(submitter, waiter, make_source())


async def time_jobs(run, routes, seconds):
    """Return the time of each job. A client's route is the gateways at which it submits and waits."""
    deadline = time.perf_counter() + seconds
    times = []

    async def repeat(here, there):
        with closing(Client(here.address)) as submitter, closing(Client(there.address)) as waiter:
            while (began := time.perf_counter()) < deadline:
                await run(submitter, waiter)
                times.append(time.perf_counter() - began)

    await asyncio.gather(*(repeat(*route) for route in routes))
    return times


def read_peak_mib(pid):
    fields = dict(line.split(":", 1) for line in Path(f"/proc/{pid}/status").read_text().splitlines())
    return int(fields["VmHWM"].removesuffix("kB")) / 1024


class Benchmark:
    """The parts, for one release."""

    def __init__(self, release, tree, server, proxy, options):
        self._release = release
        self._tree = tree
        self._server = server
        self._proxy = proxy
        self._options = options

    def sqlite(self):
        with simulated_cluster(BASE_PORT, [self._tree], slots=self._options.slots) as (gateway,):
            self._print_rate("/v1/run", run_directly, [(gateway, gateway)] * CLIENTS)
            self._print_rate("/v1/jobs, SQLite", run_stored, [(gateway, gateway)] * CLIENTS)
            self._print_rate("/v1/jobs, SQLite", run_stored, [(gateway, gateway)])

    def postgres(self):
        with self._start_shared(1) as (gateway,):
            self._print_rate("/v1/run", run_directly, [(gateway, gateway)] * CLIENTS)
            self._print_rate("/v1/jobs, PostgreSQL", run_stored, [(gateway, gateway)] * CLIENTS)
            self._print_rate("/v1/jobs, PostgreSQL", run_stored, [(gateway, gateway)])

    def gateways(self):
        with self._start_shared(2) as (first, second):
            routes = [(first, first), (second, second)] * (CLIENTS // 2)
            self._print_rate("/v1/jobs, two gateways", run_stored, routes)
            self._print_rate("/v1/jobs, result through the other gateway", run_stored, [(first, second)])

    def drafts(self):
        with self._start_shared(1) as (gateway,):
            for students in (500, 1000):
                asyncio.run(self._print_drafts(gateway, students, with_export=False))

    def export(self):
        with self._start_shared(1) as (gateway,):
            asyncio.run(self._print_drafts(gateway, 1000, with_export=True))

    @contextmanager
    def _start_shared(self, count):
        with psycopg.connect(self._server.address, autocommit=True) as admin:
            admin.execute("DROP SCHEMA public CASCADE; CREATE SCHEMA public")
        trees = [self._tree] * count
        with simulated_cluster(BASE_PORT, trees, self._proxy.address, slots=self._options.slots) as gateways:
            asyncio.run(time_jobs(run_stored, [(gateway, gateway) for gateway in gateways], WARM_UP_S))
            yield gateways

    def _print_rate(self, name, run, routes):
        pids = list({gateway.pid for route in routes for gateway in route})
        asyncio.run(time_jobs(run, routes, WARM_UP_S))
        began = time.perf_counter()
        cpu_before = cpu_seconds(pids)
        trips_before = self._proxy.round_trips
        times = asyncio.run(time_jobs(run, routes, self._options.seconds))
        rate = len(times) / (time.perf_counter() - began)
        cpu_ms = (cpu_seconds(pids) - cpu_before) / len(times) * 1000
        trips = (self._proxy.round_trips - trips_before) / len(times)
        self._print(
            f"{name}, {len(routes)} clients: {rate:.0f} a second,"
            f" median {statistics.median(times) * 1000:.0f} ms;"
            f" a job takes {cpu_ms:.2f} ms of the gateways' CPU time and {trips:.1f} round trips"
        )

    async def _print_drafts(self, gateway, count, *, with_export):
        exercise, credentials = await open_exam(gateway.address, count)
        export = f"/v1/exercises/{exercise}/gradebook?export=1"
        token = find_token(gateway.address)
        if with_export:
            self._store_term()
            await call(gateway.address, export, credential=token)  # records the grades
        deadline = time.perf_counter() + 3 * self._options.seconds
        students = [Student(gateway.address, credential) for credential in credentials]
        typing = asyncio.gather(
            *(student.type_until(lambda: time.perf_counter() > deadline) for student in students)
        )
        with closing(Client(gateway.address, token)) as teacher:
            while with_export and time.perf_counter() < deadline:
                await asyncio.sleep(EXPORT_PAUSE_S)
                await teacher.call(export)
        await typing
        times = []
        for student in students:
            times += student.client.seconds
            student.client.close()
        p99_s = statistics.quantiles(times, n=100)[-1]
        self._print(
            f"drafts of {count} students: {len(times)} requests,"
            f" median {statistics.median(times) * 1000:.0f} ms,"
            f" p99 {p99_s * 1000:.0f} ms; the gateway's peak memory is {read_peak_mib(gateway.pid):.0f} MiB"
        )
        if with_export:
            self._print(
                f"{len(teacher.seconds)} exports meanwhile, median {statistics.median(teacher.seconds):.1f} s"
            )

    def _store_term(self):
        files = encode_files(SubmittedFiles({"Main.java": make_source() * 20}))
        results = msgspec.msgpack.encode(StoredResults(AttemptResult(1.0, 2.0)))
        with psycopg.connect(self._server.address) as admin:
            admin.execute(
                "INSERT INTO attempts (student, number, version, created, points, points_max)"
                " SELECT id, number, 1, 1e9 + number, 1, 2 FROM generate_series(1, %s) AS number, students",
                (TERM_ATTEMPTS,),
            )
            admin.execute("INSERT INTO submissions SELECT id, %s, %s FROM attempts", (files, results))
            admin.execute("UPDATE students SET is_stale = 1")
            admin.execute("ANALYZE")

    def _print(self, text):
        print(f"{self._release}: {text}", flush=True)


PARTS = {
    part.__name__: part
    for part in (Benchmark.sqlite, Benchmark.postgres, Benchmark.gateways, Benchmark.drafts, Benchmark.export)
}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("parts", nargs="*", metavar="PART", help=f"{', '.join(PARTS)}; by default all")
    parser.add_argument("--delay-ms", type=float, default=2.0)
    parser.add_argument("--beside", choices=RELEASES, help="also measure the gateways of this release")
    parser.add_argument(
        "--seconds", type=float, default=10.0, help="of each rate; drafts take three times as long"
    )
    parser.add_argument("--slots", type=int, default=4)
    options = parser.parse_args()
    if unknown := set(options.parts) - PARTS.keys():
        parser.error(f"unknown parts: {', '.join(unknown)}")
    trees = {"working tree": ROOT}
    if options.beside:
        trees[options.beside] = source_of(RELEASES[options.beside])
    with postgres.running() as server, proxied(server, options.delay_ms / 1000) as proxy:
        server.stop()
        server.start(*DURABLE)
        for part in options.parts or PARTS:
            for release, tree in trees.items():
                PARTS[part](Benchmark(release, tree, server, proxy, options))


if __name__ == "__main__":
    main()
