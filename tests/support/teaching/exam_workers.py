"""Simulated workers for a rehearsed exam: `python -m tests.support.teaching.exam_workers NODE.yml...`

They run nothing. An interactive program prompts twice, every test passes, and each job takes a fixed time.
"""

import sys
from pathlib import Path

import attrs
import msgspec

from cluster.config import load
from cluster.net.reactor import install
from cluster.wire.dialogues import DialogueState, SlotUse
from cluster.wire.jobs import Compilation, JobResult, Run, Verdict
from cluster.wire.messages import Assign, DispatchKey, Feed, Finished, Progress
from cluster.wire.queries import CompletionCandidate, QueryResult
from cluster.wire.runtimes import Offer
from tests.support.capacity import simulated_workers

QUERY_S = 0.04
START_S = 0.15
TESTS_S = 0.5
PROMPTS = 2

COMPILATION = Compilation(main_class="Main")
OFFER = Offer(java=("17.0.1",))
COMPLETIONS = tuple(CompletionCandidate(f"name{number}", "method", "(int) void") for number in range(20))


@attrs.define
class Dialogue:
    key: DispatchKey
    received: int = 0
    answers: int = 0


class ExamWorker(simulated_workers.SimulatedWorker):
    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._dialogues = {}

    def _hello(self):
        return msgspec.structs.replace(super()._hello(), offer=OFFER)

    def _handle_frame(self, channel, frame):
        if isinstance(frame, Assign):
            self._start(channel, DispatchKey(frame.job.id, frame.epoch, frame.attempt), frame.job)
        elif isinstance(frame, Feed) and frame.job in self._dialogues:
            self._read_input(channel, self._dialogues[frame.job], frame)
        else:
            super()._handle_frame(channel, frame)

    def _start(self, channel, key, job):
        later = self._reactor.callLater
        if job.program.query:
            later(QUERY_S, self._finish, channel, key, query=QueryResult(completions=COMPLETIONS))
        elif job.interactive:
            later(START_S, self._prompt, channel, Dialogue(key), COMPILATION)
        else:
            runs = tuple(Run(Verdict.OK) for _input in job.program.inputs)
            later(TESTS_S, self._finish, channel, key, compilation=COMPILATION, runs=runs)

    def _read_input(self, channel, dialogue, feed):
        if feed.data and feed.offset == dialogue.received:
            dialogue.received += len(feed.data)
            dialogue.answers += 1
        if dialogue.answers < PROMPTS:
            self._prompt(channel, dialogue)
        else:
            del self._dialogues[feed.job]
            self._finish(channel, dialogue.key, compilation=COMPILATION, runs=(Run(Verdict.OK),))

    def _prompt(self, channel, dialogue, compilation=None):
        self._dialogues[dialogue.key.job] = dialogue
        state = DialogueState(1, dialogue.received, waiting=True, slot=SlotUse.RELEASED)
        self._channels.send(channel, Progress(dialogue.key, compilation, dialogue=state))

    def _finish(self, channel, key, **fields):
        self._channels.send(channel, Finished(key, JobResult(Verdict.OK, worker=self.me, **fields)))


if __name__ == "__main__":
    reactor = install()
    group = simulated_workers.WorkerGroup([load(Path(file)) for file in sys.argv[1:]], reactor, ExamWorker)
    reactor.callWhenRunning(group.start)
    reactor.run()
