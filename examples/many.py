"""Run many programs concurrently on Twisted.

python examples/many.py http://127.0.0.1:8888
"""

from __future__ import annotations

import sys
from typing import Any

from twisted.internet.defer import gatherResults
from twisted.internet.task import react

from cluster.client.on_twisted import TwistedClient

SQUARE = """
public class Square {
    public static void main(String[] args) {
        System.out.println(Math.multiplyExact(Long.parseLong(args[0]), Long.parseLong(args[0])));
    }
}
"""


async def main(reactor: Any, gateway: str = "http://127.0.0.1:8888") -> None:
    """Run ten programs, and print their output in order."""
    client = TwistedClient(reactor, gateway)
    running = [client.run(SQUARE, args=[str(number)]) for number in range(10)]
    results = await gatherResults(running)
    for result in results:
        print(result.runs[0].stdout.strip())
    await client.close()


if __name__ == "__main__":
    react(main, sys.argv[1:])
