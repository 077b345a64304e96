// The rules that are in force for the students of a gradebook, who may be in several courses.

import { drawFacts, findLateEnd, formatDate, listDeadlines } from "./grade-notes.js";

/** Students who share their rules. Without `course`, these are the exercise's own.
 * @typedef {{name: string, rules: Rules, course?: ExerciseCourse}} RuleGroup */

/** Return the selected course; or else each course with rules of its own, and then the rest, if there is any.
 * @type {(exercise: Exercise, selected?: string) => RuleGroup[]} */
export function listRuleGroups({ courses, students, rules }, selected) {
  const separate = courses.filter(({ id, own_rules, archived }) =>
    selected ? id === selected : own_rules.length || archived,
  );
  const groups = separate.map((course) => ({ name: course.name, rules: course.rules, course }));
  const hasRest =
    rules.practice ||
    separate.length < courses.length ||
    students > separate.reduce((sum, course) => sum + course.students, 0);
  if (!groups.length) return [{ name: "All students", rules }];
  return hasRest && !selected ? [...groups, { name: "All others", rules }] : groups;
}

/** @param {RuleGroup} group */
export function drawRuleGroup({ rules, course }) {
  const attempts = `${rules.attempts ?? "Any number"}; the ${rules.counts} one counts`;
  const postponed = findLateEnd(rules) ? ", but not during late work" : "";
  return drawFacts([
    ["State", course?.archived ? "Archived" : rules.closed && "Closed"],
    ["Opens", rules.opens && formatDate(rules.opens)],
    ...listDeadlines(rules),
    ["Attempts", rules.attempts === 1 ? "1" : attempts],
    ["Revealed", rules.reveal && formatDate(rules.reveal) + postponed],
  ]);
}
