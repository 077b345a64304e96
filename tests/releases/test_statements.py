"""A gateway of 0.4.0 on the same store opens an exercise whose statement has files."""

import json
import subprocess
import sys

import pytest

from cluster.teaching.scoring.published.version import encode_version
from tests.support.exercise_world import build_version
from tests.support.releases import RELEASES, source_of

LOAD = """
import json, sys
from cluster.gateway.exercises.catalog import load_version
loaded = load_version(sys.stdin.buffer.read(), 10.0)
print(json.dumps([loaded.statement, [file.name for file in loaded.files]]))
"""


@pytest.mark.lengthy
def test_a_gateway_of_0_4_0_skips_the_attachments():
    content = encode_version(build_version("![Plan](plan.png)"))
    tree = source_of(RELEASES["0.4.0"])
    ran = subprocess.run(
        [sys.executable, "-c", LOAD], input=content, cwd=tree, capture_output=True, check=True
    )
    assert json.loads(ran.stdout) == ['<p>!<a href="plan.png">Plan</a></p>\n', ["Main.java"]]
