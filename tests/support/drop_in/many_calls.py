"""Many concurrent calls of `/run_code`, with programs of the kinds that a model writes during training."""

from __future__ import annotations

import secrets
from collections.abc import Iterator, Sequence
from itertools import cycle, islice
from typing import Any

import msgspec

from cluster.tools import http_client
from cluster.tools.load_driver import drive

RUN_S = 2.0
"""Limit on the time of the endless programs."""
TIMEOUT_S = 1800.0

_SOURCE = """import java.util.*;

public class Main {
    public static void main(String[] args) {
        Scanner in = new Scanner(System.in);
        List<Integer> numbers = new ArrayList<>();
        while (in.hasNextInt()) numbers.add(in.nextInt());
        Collections.sort(numbers);
        int sum = 0;
        for (int number : numbers) sum += number;
        BODY
        System.out.println(sum + " " + numbers.get(0)); // TAG
    }
}
"""


class Kind(msgspec.Struct, frozen=True):
    """A kind of program.

    Attributes:
        body: what it does beside summing up its input.
        ends: `status`, that of the run, and its exit status.
        share: how many of 20 programs are of this kind.
    """

    name: str
    body: str
    ends: tuple[str, str | None, int | None]
    share: int


GOOD = Kind("right", "", ("Success", "Finished", 0), 13)
KINDS = (
    GOOD,
    Kind("wrong", "sum++;", ("Success", "Finished", 0), 3),
    Kind("throws", "sum /= numbers.size() - numbers.size();", ("Failed", "Finished", 1), 2),
    Kind("does not compile", "sum = in;", ("Failed", None, None), 1),
    Kind(
        "endless", "while (sum != 0 || args.length == 0) sum |= 1;", ("Failed", "TimeLimitExceeded", None), 1
    ),
)


class Call(msgspec.Struct, frozen=True):
    """One call: a program with one input."""

    kind: Kind
    source: str
    numbers: tuple[int, ...]

    @property
    def stdin(self) -> str:
        return " ".join(map(str, self.numbers))

    @property
    def prints(self) -> str:
        """The output of a program that ends well."""
        error = 1 if self.kind.name == "wrong" else 0
        return f"{sum(self.numbers) + error} {min(self.numbers)}\n"


def make_calls(number: int) -> Iterator[Call]:
    """Make calls with different programs, in which the kinds take turns by their shares."""
    order = [kind for kind in KINDS for _ in range(kind.share)]
    for kind in islice(cycle(order), number):
        source = _SOURCE.replace("BODY", kind.body).replace("TAG", secrets.token_hex(8))
        yield Call(kind, source, tuple(range(1, 20)))


def send_at_once(url: str, todo: Sequence[Call]) -> list[str]:
    """Send all calls to a gateway concurrently. Return the fault of each response, which is empty if none."""

    def send(call: Call) -> str:
        body: dict[str, Any] = {"language": "java", "code": call.source, "stdin": call.stdin}
        if call.kind is not GOOD:
            body |= {"run_timeout": RUN_S}
        response = http_client.post_json(f"{url}/run_code", body, TIMEOUT_S)
        if (document := response.read_result()) and _is_correct(call, document):
            return ""
        return f"{call.kind.name}: {response.status or 'no response:'} {response.text[:1000]}"

    return drive(send, todo, len(todo)).results


def _is_correct(call: Call, document: dict[str, Any]) -> bool:
    run = document["run_result"] or {}
    ends = (document["status"], run.get("status"), run.get("return_code"))
    return ends == call.kind.ends and (ends[0] != "Success" or run["stdout"] == call.prints)
