"""Runs cases through the last release and the working tree, and reports their differences."""

import hashlib
import json
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import attrs

from tests.releases.differential import assignments, data_programs, programs, requests, suites
from tests.releases.differential.comparison import (
    compare_records,
    find_unexplained,
    find_unused,
    has_features,
)
from tests.releases.differential.explanations import EXPLANATIONS
from tests.releases.differential.release import TODAY, start_release
from tests.releases.differential.session import Session
from tests.support.releases import ROOT

CLIENTS = 3
"""Cases that run at once."""

_NO_RESULT = re.compile(r"2|69|70|75|5\d\d")
"""Exit statuses and HTTP statuses of a wrong case or a failing cluster. Two of them are no agreement."""


@attrs.frozen
class Recording:
    """The results of a release: the record of each case, and the JDKs of its cluster."""

    records: dict
    jdks: list


def list_cases():
    """Return all cases, the slowest kinds first."""
    modules = (assignments, suites, programs, requests, data_programs)
    return [case for module in modules for case in module.list_cases()]


def select_cases(cases, selections):
    """Return the cases that have all features of one selection; without any, all cases."""
    return [case for case in cases if any(has_features(case.name, each) for each in selections or [""])]


def record_cases(version, cases, saved=None):
    """Run cases with a release. `saved` is a folder that keeps the records for later calls."""
    file = None
    recording = Recording({}, [])
    if saved:
        file = saved / f"{version}-{_hash_inputs(version)}.json"
        if file.exists():
            recording = Recording(**json.loads(file.read_text()))
    missing = [case for case in cases if case.name not in recording.records]
    if not missing:
        return recording
    with tempfile.TemporaryDirectory() as work, start_release(version, Path(work, "cluster")) as release:
        jdks = release.prepare_jdks()

        def perform(number, case):
            session = Session(release, Path(work, str(number)), case.files)
            case.perform(session)
            return case.name, session.record

        with ThreadPoolExecutor(CLIENTS) as pool:
            records = recording.records | dict(pool.map(perform, range(len(missing)), missing))
    if file:
        results = {name: record for name, record in records.items() if not _list_failures(record)}
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps({"records": results, "jdks": jdks}))
    return Recording(records, jdks)


def report_differences(cases, recordings):
    """Return the lines of a report; none if the releases agree as far as `EXPLANATIONS` says."""
    before, after = (recording.records for recording in recordings)
    differences = {case.name: compare_records(before[case.name], after[case.name]) for case in cases}
    report = []
    for case, lines in find_unexplained(differences, EXPLANATIONS).items():
        report += [case, *(f"    {line}" for line in lines)]
    for case in cases:
        if failures := set(_list_failures(before[case.name])) & set(_list_failures(after[case.name])):
            report.append(f"{case.name} has no result in either release: {', '.join(sorted(failures))}")
    omitted = [case.name for case in list_cases() if case.name not in differences]
    rows = [row for row in EXPLANATIONS if len(recordings[1].jdks) > 1 or not row.needs_several_jdks]
    for row in find_unused(differences, rows, omitted):
        report.append(f"no case `{row.features}` differs in {row.line!r} any more: remove the row")
    return report


def _list_failures(record):
    statuses = ((label, lines[0]) for label, lines in record.items() if label.endswith(" status"))
    return [f"{label} {status}" for label, status in statuses if _NO_RESULT.fullmatch(status)]


def _hash_inputs(version):
    """Return a digest of the files that decide what a record contains."""
    readers = {"__main__", "comparison", "explanations", "runner"}
    files = [file for file in Path(__file__).parent.glob("*.py") if file.stem not in readers]
    if version == TODAY:
        files += (file for file in ROOT.glob("cluster/**/*.*") if file.is_file() and file.suffix != ".pyc")
    return hashlib.sha256(b"".join(file.read_bytes() for file in sorted(files))).hexdigest()[:12]
