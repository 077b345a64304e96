"""Threads share the client's decoder."""

import subprocess
import sys

# The nested annotation is evaluated during the first use of `Outer`, and lets a second thread decode then.
PROGRAM = """
import threading
import msgspec
from cluster.client.encoding import decode_json

def decode():
    print(decode_json(b'{"inner": {"value": 7}}', Outer).inner.value)

other = threading.Thread(target=decode)

def switch_threads():
    if other.ident is None:
        other.start()
        other.join(5)
    return int

class Inner(msgspec.Struct):
    value: "switch_threads()"

class Outer(msgspec.Struct):
    inner: Inner

decode()
"""


def test_two_threads_decode_the_first_responses_of_a_type_at_once():
    # The fault is a crash of the interpreter, so it needs its own process.
    process = subprocess.run([sys.executable, "-c", PROGRAM], capture_output=True, timeout=60, check=False)
    assert process.returncode == 0, process.stderr
    assert process.stdout.split() == [b"7", b"7"]
