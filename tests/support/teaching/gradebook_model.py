"""A small model of one sealed exam, as the oracle of the gradebook's stateful property test.

The model shares no code with the gateway. It knows parts by numbers, so a rename can't affect it.
An *edition* is one form of the four tests; each correction of a test makes a new edition.
"""

from dataclasses import dataclass, field

TESTS = 4
PART_POINTS = 5


def count_passed(program, edition):
    """Return the tests that a program passes. Each correction helps some programs, and harms others."""
    return program * edition % (TESTS + 1)


@dataclass
class Attempt:
    program: int
    edition: int
    is_kept: bool = False
    """Whether the teacher has chosen to keep the points of this edition."""
    marks: dict[int, int] = field(default_factory=dict)

    @property
    def tests(self):
        return count_passed(self.program, self.edition)


@dataclass
class Student:
    attempts: list[Attempt] = field(default_factory=list)
    has_extension: bool = False
    typed_on_platform: float | None = None

    @property
    def counted(self):
        """The best attempt, and of equally good ones the last."""
        return max(reversed(self.attempts), key=lambda each: each.tests, default=None)


@dataclass
class Exam:
    students: dict[str, Student]
    parts: dict[int, str]
    edition: int
    is_released: bool = False

    @property
    def attempts(self):
        return [each for student in self.students.values() for each in student.attempts]

    def correct_tests(self):
        self.edition += 1
        for each in self.attempts:
            each.is_kept = False

    def regrade(self):
        for each in self.attempts:
            each.edition, each.is_kept = self.edition, False

    def keep_old_points(self):
        for each in self.attempts:
            each.is_kept = True

    def is_undecided(self, student):
        """Whether a student has an attempt that the teacher has neither regraded nor kept."""
        return any(each.edition != self.edition and not each.is_kept for each in student.attempts)

    def is_marked(self, part):
        return any(part in each.marks for each in self.attempts)

    def sees_results(self, student):
        return self.is_released and not student.has_extension

    def compute_grade(self, student):
        counted = student.counted
        if counted is None or not self.parts.keys() <= counted.marks.keys():
            return None
        return counted.tests + sum(counted.marks[part] for part in self.parts)
