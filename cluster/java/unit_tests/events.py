"""Events that a JVM reports of its unit tests; the other end is `harness/unit_tests/Driver.java`.

These texts are made in a JVM that the program shares: they are checked here, and texts are bounded.
"""

from __future__ import annotations

from typing import Annotated

import msgspec

from cluster.errors import RemoteProtocolError
from cluster.wire.jobs import TestVerdict

TEXT_MAX = 4096
"""Characters of one text, which the driver cuts."""

Text = Annotated[str, msgspec.Meta(max_length=TEXT_MAX)]


class Found(msgspec.Struct, frozen=True):
    """A test that JUnit found; `name` is its method's, with the types of its parameters."""

    test_class: Text
    name: Text
    display_name: Text
    tags: Annotated[tuple[Text, ...], msgspec.Meta(max_length=64)] = ()


class DiscoveryBegan(msgspec.Struct, frozen=True, tag_field="event", tag="discovers"):
    """JUnit begins to list protected tests. No code of the program has run before."""


class Listed(msgspec.Struct, frozen=True, tag_field="event", tag="listed"):
    """Some of the tests that will run, in their order; all are listed before the first begins."""

    tests: tuple[Found, ...]


class Began(msgspec.Struct, frozen=True, tag_field="event", tag="began"):
    """A test begins.

    Attributes:
        number: its place in the list.
        accompanied: threads that earlier tests started are still there.
    """

    number: Annotated[int, msgspec.Meta(ge=0)]
    accompanied: bool = False


class InvocationBegan(msgspec.Struct, frozen=True, tag_field="event", tag="invoked"):
    """An invocation of the running test begins. Like each event, it restarts the limits."""


class InvocationFinished(msgspec.Struct, frozen=True, tag_field="event", tag="rests"):
    """A test has ended with one set of parameters, and goes on with the next after other tests.

    `verdict` and `message` are those of its first failure so far.
    """

    number: int
    verdict: TestVerdict | None = None
    message: Text = ""


class Ended(msgspec.Struct, frozen=True, tag_field="event", tag="ended"):
    """A test has ended.

    Attributes:
        number: its place in the list; -1 for what failed outside any test.
        test_class: the class of that.
        accompanied: threads that the tests started are still there.
        spoilt: the test left something behind with which no other test should run.
        doubtful: a protected test of JUnit 4. If an error, such as a full heap, keeps JUnit 4 from reporting
            a failure, it reports a pass, and then fails the class with that error.
        revoked: for a container that did not succeed, the numbers of its tests that had ended.
    """

    number: int
    test_class: Text
    verdict: TestVerdict
    message: Text = ""
    expected: Text | None = None
    actual: Text | None = None
    trace: Text = ""
    wall_s: float = 0.0
    accompanied: bool = False
    spoilt: bool = False
    doubtful: bool = False
    revoked: tuple[int, ...] = ()
    invocations: int = 0
    invocations_passed: int = 0


class ContainerBegan(msgspec.Struct, frozen=True, tag_field="event", tag="entered"):
    """A class of protected tests begins, or one set of its parameters; `tests` are numbers in the list."""

    tests: tuple[int, ...]


class ContainerFinished(msgspec.Struct, frozen=True, tag_field="event", tag="left"):
    """The innermost container has finished, and its failure has been reported."""


class ClassFinished(msgspec.Struct, frozen=True, tag_field="event", tag="closed"):
    """A top-level test class has finished, with its `@AfterAll` methods: its results are final."""


class FileOpened(msgspec.Struct, frozen=True, tag_field="event", tag="opened"):
    """The program has opened a secret file, or has tried to."""

    file: Text


class RunFinished(msgspec.Struct, frozen=True, tag_field="event", tag="over"):
    """JUnit has run everything."""


class SetupFailed(msgspec.Struct, frozen=True, tag_field="event", tag="unprepared"):
    """The driver could not prepare JUnit for protected tests. No code of the program has run."""

    message: str


Event = (
    DiscoveryBegan
    | Listed
    | Began
    | InvocationBegan
    | InvocationFinished
    | Ended
    | ContainerBegan
    | ContainerFinished
    | ClassFinished
    | FileOpened
    | RunFinished
    | SetupFailed
)
_DECODER = msgspec.json.Decoder(Event)


def decode(event: bytes) -> Event:
    """Decode an event.

    Raises:
        RemoteProtocolError: the bytes are none.
    """
    try:
        told: Event = _DECODER.decode(event)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise RemoteProtocolError("malformed") from error
    return told
