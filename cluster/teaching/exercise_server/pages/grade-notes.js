// Grades, their causes and the rules in words, for students and teachers. The gateway computes all grades.

import { el } from "./dom.js";
import { capitalize, drawText } from "./hints.js";
import { messageOf } from "./text.js";

/** @typedef {{points: number | null, points_max: number | null}} Scored */

/** @param {number | null} points */
export const formatPoints = (points) => (points ?? 0).toLocaleString([], { maximumFractionDigits: 2 });

/** @param {number | null} points */
export const countPoints = (points) => `${formatPoints(points)} point${points === 1 ? "" : "s"}`;

/** @param {Scored} scored */
export const formatScore = ({ points, points_max }) =>
  `${formatPoints(points)} of ${countPoints(points_max)}`;

/** @param {Scored | null} scored */
export const formatShare = (scored) =>
  scored?.points_max == null ? "–" : `${formatPoints(scored.points)} / ${formatPoints(scored.points_max)}`;

/** Return the share of the maximum, for the length of a bar or the order of rows. No page shows it as a number.
 * @param {Scored} scored */
export const measureShare = ({ points, points_max }) => (points ?? 0) / (points_max || 1);

/** Format a time in the reader's zone and locale.
 * @type {(time: string, zone?: boolean) => string} */
export function formatDate(time, zone = true) {
  const text = new Date(time).toLocaleString([], {
    day: "numeric",
    month: "short",
    hour: "2-digit",
    minute: "2-digit",
    ...(zone && { weekday: "short", year: "numeric", timeZoneName: "short" }),
  });
  // Without isolation, an English sentence would put the day beside the hour, and apart from its month.
  return /[\p{sc=Hebrew}\p{sc=Arabic}]/u.test(text) ? `\u2067${text}\u2069` : text;
}

/** @param {{id: string, name?: string}} student */
export const nameStudent = ({ id, name }) => (name ? `${name} (${id})` : id);

/** @param {unknown} error */
export const formatError = (error) => `${capitalize(messageOf(error)).replace(/\.$/, "")}.`;

/** @type {(time: string | null, now: string) => boolean} */
export const hasPassed = (time, now) => Boolean(time) && Date.parse(time ?? "") <= Date.parse(now);

/** Return the end of the period for late work; null if none follows the deadline.
 * @param {Rules} rules */
export const findLateEnd = ({ deadline, late_until: end }) =>
  deadline && end && !hasPassed(end, deadline) ? end : null;

/** @param {Rules} rules */
export const describePenalty = ({ late_penalty: penalty }) =>
  penalty ? `a penalty of ${formatPoints(penalty)}%` : "no penalty";

/** Return an attempt's points as they would count, which is after the penalty for late work.
 * @type {(attempt: Scored & {after_penalty?: number}) => Scored} */
export const getNetScore = ({ points, points_max, after_penalty }) => ({
  points: after_penalty ?? points,
  points_max,
});

/** Return the milliseconds from `now` until these rules next change what a student sees; Infinity for never.
 * @type {(rules: Rules, now: number) => number} */
export function findNextChange({ opens, deadline, late_until, reveal, release }, now) {
  const delays = [opens, deadline, late_until, reveal, release].map((time) => Date.parse(time ?? "") - now);
  return Math.min(...delays.filter((delay) => delay > 0));
}

/** Return why a grade differs from the points of its attempt; empty if it does not.
 * @param {StudentGrade} grade */
export function explainGrade({ manual, penalty, kept }) {
  if (manual) return "set by the teacher";
  const deducted = `${countPoints(penalty)} deducted for late work`;
  return [kept && "kept from before a regrade", penalty > 0 && deducted].filter(Boolean).join("; ");
}

/** @param {StudentGrade} grade */
export const describeGrade = (grade) => [formatScore(grade), explainGrade(grade)].filter(Boolean).join(", ");

/** A name and its value, for `drawFacts`. One without a value is left out.
 * @typedef {[string, Node | string | null | undefined | false]} Fact */

/** @type {(rules: Rules) => Fact[]} */
export function listDeadlines(rules) {
  const end = findLateEnd(rules);
  return [
    ["Deadline", rules.deadline && formatDate(rules.deadline)],
    ["Late work", end && `Until ${formatDate(end)}, with ${describePenalty(rules)}`],
  ];
}

/** Return the content of a description list.
 * @param {Fact[]} facts */
export const drawFacts = (facts) =>
  facts.flatMap(([name, value]) => (value ? [el("dt", {}, name), el("dd", {}, value)] : []));

/** @param {string} comment */
export const drawComment = (comment) => comment && el("span", { class: "comment-text" }, comment);

/** @type {(text: string, kind?: string) => HTMLElement} */
export const drawRemark = (text, kind = "remark") => el("p", { class: kind }, ...drawText(capitalize(text)));

/** @type {(text: string, kind?: string) => HTMLElement} */
export const drawTag = (text, kind = "") => el("span", { class: `tag ${kind}` }, text);

/** Mark a grade that a regrade could change.
 * @param {boolean | undefined} isHeld whether exports leave it out */
export const drawOutdated = (isHeld) => drawTag(isHeld ? "to regrade" : "older version", "caution");

/** List the changes of a grade, the latest first.
 * @param {GradeChange[]} history */
export function drawHistory(history) {
  /** @param {GradeChange} change */
  const drawChange = (change) =>
    el(
      "li",
      {},
      el("span", { class: "muted" }, formatDate(change.time, false)),
      el("span", {}, capitalize(change.description)),
      el("span", { class: "share" }, change.points === null ? "no grade" : formatShare(change)),
    );
  return el("ul", { class: "history" }, ...history.toReversed().map(drawChange));
}
