"""What `javacluster grade` says about a class as a whole: each remark once, with the students concerned."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from cluster.formatting import NAMED_MAX
from cluster.teaching.scoring.points.grades import Grade


class ClassRemarks:
    """Collects the remarks of all grades in one pass, since these are read from a file."""

    def __init__(self, grades: Iterable[Grade]) -> None:
        self._count = 0
        self._notes: defaultdict[str, list[str]] = defaultdict(list)
        self._troubles: defaultdict[str, list[str]] = defaultdict(list)
        self.unfinished: list[str] = []
        """The students with a test that the cluster did not finish."""
        for grade in grades:
            self._count += 1
            for note in dict.fromkeys(grade.notes):
                self._notes[note].append(grade.name)
            if grade.points is None and not grade.doubts:
                self._troubles[grade.trouble].append(grade.name)
                if grade.inconclusive:
                    self.unfinished.append(grade.name)

    def is_shared(self, remark: str) -> bool:
        """Whether several students have this note, or this reason for an empty grade."""
        return any(len(names.get(remark, [])) > 1 for names in (self._notes, self._troubles))

    def list_shared_notes(self) -> Iterator[str]:
        """Yield each note that several students have."""
        for note, names in self._notes.items():
            if len(names) > 1:
                yield f"{self._name(names)}: {note}"

    def list_ungraded(self) -> Iterator[str]:
        """Yield who has no grade. A reason that only one student has is in the table."""
        alone = [names[0] for names in self._troubles.values() if len(names) == 1]
        if alone := [name for name in alone if name not in self.unfinished]:
            yield f"No grade for {self._name(alone)}: see the remark in the table"
        for trouble, names in self._troubles.items():
            if len(names) > 1:
                yield f"No grade for {self._name(names)}: {trouble}"
        if self.unfinished:
            yield f"Run the command again for {', '.join(self.unfinished)}: not all tests have a result"

    def _name(self, names: Sequence[str]) -> str:
        if len(names) <= NAMED_MAX:
            return ", ".join(names)
        if len(names) == self._count:
            return f"all {self._count} students"
        return f"{', '.join(names[:NAMED_MAX])} and {len(names) - NAMED_MAX} more"
