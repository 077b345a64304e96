"""A teacher and three students do ordinary things in any order, and the gradebook agrees with a model."""

import pytest
from hypothesis import Phase, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)

from tests.support.teaching.exam_world import build_exam, locate, mark, release
from tests.support.teaching.exercise_world import describe_publication
from tests.support.teaching.gradebook_model import PART_POINTS, Attempt, Exam, Student, count_passed
from tests.support.teaching.gradebook_world import GradebookWorld

STEPS = 20
EXTENSION_S = 3600
NAMES = ("u1", "u2", "u3")
TYPED_POINTS = 0.5
"""No grade of the model has this value."""

students = st.sampled_from(NAMES)
programs = st.integers(0, 3)


class Gradebook(RuleBasedStateMachine):
    def __init__(self):
        super().__init__()
        self.world = GradebookWorld()
        self.exam = Exam({name: Student() for name in NAMES}, {0: "Design"}, edition=3)
        self.names_used = 0
        assert self.publish(self.exam.parts) < 300
        self.links = {name: self.world.admit(name) for name in NAMES}

    def publish(self, parts, answers=None):
        manual = dict.fromkeys(parts.values(), float(PART_POINTS))
        body = describe_publication(version=build_exam(self.exam.edition, sealed=True, manual=manual))
        return self.world.call(
            "POST", "/v1/exercises", "ann", body | ({"parts": answers} if answers else {})
        )[0]

    def invent_name(self):
        self.names_used += 1
        return f"Part {self.names_used}"

    def decide_regrade(self, **options):
        version = self.world.ask("GET", "/regrade")["version"]
        self.world.ask("PATCH", "/regrade", {"version": version, **options})
        self.world.work()

    def read_table(self):
        rows = self.world.ask("GET", "/gradebook")["rows"]
        return {row["student"]["id"]: row["student"] for row in rows}

    def read_export(self):
        headings, *rows = self.world.ask("GET", "/gradebook?export=1")["export"]
        return {row[0]: dict(zip(headings, row, strict=True)) for row in rows}

    @initialize(first=programs, second=programs, points=st.integers(0, PART_POINTS))
    def begin_with_marked_work(self, first, second, points):
        for name, program in (("u1", first), ("u2", second)):
            self.submit(name, program)
            self.save_mark(name, 1, 0, points)

    @rule(name=students, program=programs)
    def submit(self, name, program):
        student = self.exam.students[name]
        claims = " ".join(f"v{each}={count_passed(program, each)}" for each in range(STEPS + 5))
        is_accepted = self.world.hand_in(self.links[name], claims) == 202
        assert is_accepted != self.exam.sees_results(student), (
            "a released exam takes no work, an open one does"
        )
        if is_accepted:
            student.attempts.append(Attempt(program, self.exam.edition))
        self.world.work()

    def save_mark(self, name, number, part, points):
        mark(self.world, self.links[name], number, points={self.exam.parts[part]: points})
        self.exam.students[name].attempts[number - 1].marks[part] = points

    @rule(data=st.data(), points=st.integers(0, PART_POINTS))
    def mark_a_part(self, data, points):
        work = [(name, at + 1) for name in NAMES for at in range(len(self.exam.students[name].attempts))]
        name, number = data.draw(st.sampled_from(work))
        self.save_mark(name, number, data.draw(st.sampled_from(list(self.exam.parts))), points)

    @rule(name=st.sampled_from(NAMES[:2]), text=st.sampled_from(["Good", "Too long"]))
    def comment(self, name, text):
        mark(self.world, self.links[name], comments=[{"file": "Main.java", "line": 1, "text": text}])

    @rule(is_finished=st.booleans())
    def correct_a_test(self, is_finished):
        """Without `is_finished`, the next step meets a regrade that is still being prepared."""
        self.exam.correct_tests()
        assert self.publish(self.exam.parts) < 300
        if is_finished:
            self.world.work()

    @rule(data=st.data(), is_respelling=st.booleans())
    def rename_a_part(self, data, is_respelling):
        part = data.draw(st.sampled_from(list(self.exam.parts)))
        old = self.exam.parts[part]
        new = self.exam.parts[part] = old.swapcase() if is_respelling else self.invent_name()
        assert self.publish(self.exam.parts, None if is_respelling else {old: new}) < 300

    @precondition(lambda self: len(self.exam.parts) == 1)
    @rule()
    def add_a_part(self):
        name = self.invent_name()
        self.exam.parts[self.names_used] = name
        assert self.publish(self.exam.parts) < 300

    @precondition(lambda self: len(self.exam.parts) == 2)
    @rule(data=st.data(), says_yes=st.booleans())
    def remove_a_part(self, data, says_yes):
        part = data.draw(st.sampled_from(list(self.exam.parts)))
        rest = {each: name for each, name in self.exam.parts.items() if each != part}
        is_removed = self.publish(rest, {self.exam.parts[part]: None} if says_yes else None) < 300
        assert is_removed == (says_yes or not self.exam.is_marked(part)), "only a marked part needs a yes"
        if is_removed:
            self.exam.parts = rest

    @precondition(lambda self: any(each.edition != self.exam.edition for each in self.exam.attempts))
    @rule()
    def regrade(self):
        self.world.ask("POST", "/regrade")
        self.world.work()
        preview = self.world.ask("GET", "/regrade")["students"]
        self.decide_regrade()
        self.exam.regrade()
        for each in preview:
            grade = self.exam.compute_grade(self.exam.students[each["id"]])
            assert (each["after"] or {}).get("points") == grade, "the preview shows what happens"

    @precondition(lambda self: any(map(self.exam.is_undecided, self.exam.students.values())))
    @rule()
    def keep_the_old_points(self):
        self.decide_regrade(keep_old=True)
        self.exam.keep_old_points()

    @rule(name=students)
    def extend(self, name):
        self.world.adjust(self.links[name], deadline=self.world.format_time(EXTENSION_S))
        self.exam.students[name].has_extension = True

    @precondition(lambda self: self.exam.is_released)
    @precondition(lambda self: any(each.has_extension for each in self.exam.students.values()))
    @rule()
    def let_the_extensions_end(self):
        self.world.work()
        self.world.gateway.clock.advance(EXTENSION_S + 1)
        for each in self.exam.students.values():
            each.has_extension = False

    @precondition(lambda self: not self.exam.is_released)
    @rule()
    def release_the_results(self):
        release(self.world)
        self.exam.is_released = True

    @precondition(lambda self: self.exam.is_released)
    @rule(name=students)
    def type_points_on_the_platform(self, name):
        self.world.platform.grade_by_hand(self.world.id, name, TYPED_POINTS)
        self.exam.students[name].typed_on_platform = TYPED_POINTS

    @invariant()
    def equal_code_is_exported_with_equal_test_points(self):
        export = self.read_export()
        for name, student in self.exam.students.items():
            exported = export[name].get("Points: Tests")
            if exported is not None and not any(each.is_kept for each in student.attempts):
                assert exported == max(
                    count_passed(each.program, self.exam.edition) for each in student.attempts
                )

    @invariant()
    def no_mark_has_vanished(self):
        for name, student in self.exam.students.items():
            for number, attempt in enumerate(student.attempts, 1):
                shown = (
                    self.world.ask("GET", locate(self.links[name], number)).get("marks", {}).get("points", {})
                )
                parts = self.exam.parts
                assert shown == {
                    parts[part]: points for part, points in attempt.marks.items() if part in parts
                }

    @invariant()
    def table_export_and_platform_agree(self):
        table, export, platform = self.read_table(), self.read_export(), self.world.read_platform()
        for name, student in self.exam.students.items():
            grade = self.exam.compute_grade(student)
            assert table[name]["points"] == grade
            if table[name].get("awaits_regrade"):
                assert (self.exam.is_undecided(student), export[name]["Points"]) == (True, None)
            else:
                assert export[name]["Points"] == grade
            if student.typed_on_platform is not None:
                assert platform[name] == student.typed_on_platform
            elif not self.exam.is_released:
                assert platform.get(name) is None
            elif self.exam.sees_results(student) and grade is not None:
                assert platform[name] == grade


@pytest.mark.exhaustive
def test_grades_stay_right_in_any_order_of_events():
    limits = settings(max_examples=15, stateful_step_count=STEPS, phases=[Phase.generate])
    run_state_machine_as_test(Gradebook, settings=limits)
