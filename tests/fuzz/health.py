"""Fuzz targets for the faults in a node's metadata, the files of a JDK, and a database host's report."""

import io

import msgspec

from cluster.core.health.database import HostReport, assess_hosts, has_faults
from cluster.core.health.faults import decode_trouble, join_faults
from cluster.java.toolchains.jdk_files import WATCHED
from tests.fuzz.target import Target, require
from tests.support.deploy.database_reports import build_reports

ZONES = b"\x01\x00\x04TZDB" + b"\x00\x01\x00\x01x" * 3 + b"\x00\x01\x00\x00\x00\x00" + b"\x00\x00"


def decode_faults(data):
    trouble = data.decode(errors="replace")
    require(bool(join_faults(decode_trouble(trouble))) <= bool(trouble), "no fault without text")


def validate_file(data):
    for validator in set(WATCHED.values()):
        require(isinstance(validator(io.BytesIO(data)), bool), "well-formed or not")


def assess_report(data):
    try:
        report = msgspec.json.decode(data, type=HostReport)
    except (msgspec.DecodeError, UnicodeDecodeError):
        return
    database = assess_hosts(build_reports() | {report.name: report})
    if len(database.hosts) == 3 and has_faults(database):
        require(database.tolerated_failures == 0, "a fault uses up the tolerance")


TARGETS = (
    Target(
        "database_report",
        "three hosts tolerate a failure only without a fault",
        assess_report,
        lambda: map(msgspec.json.encode, build_reports().values()),
        1024,
    ),
    Target("trouble", "a list of faults", decode_faults, lambda: [b"no memory; disk: full; jdk: x"], 256),
    Target(
        "jdk_file", "well-formed or not", validate_file, lambda: [ZONES, b"\x7fELF\x02\x01" + bytes(58)], 256
    ),
)
