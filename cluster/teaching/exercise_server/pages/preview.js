// Draws the gateway's preview of a change: its warnings, and whose grades would change.

import { el } from "./dom.js";
import { formatShare } from "./grade-notes.js";
import { drawText } from "./hints.js";
import { count } from "./text.js";

/** @typedef {{warnings?: string[], changed_grades?: ChangedGrade[]}} Preview */
/** @typedef {import("./grade-notes.js").Scored} Scored */

/** @type {Record<ChangedGrade["effect"], string>} */
const KINDS = { none: "", gains: "good", loses: "bad", "new maximum": "" };

/** Each row has a student, the facts that follow the name, the grade before the change, and the further cells.
 * @type {(rows: {name: string, facts: unknown[], before: Scored | null, cells: HTMLElement[]}[], ...more: string[]) => HTMLElement} */
export function drawGradeTable(rows, ...more) {
  const headings = ["Student", "Now", "After", ...more].map((name, index) =>
    el("th", { scope: "col", class: index > 0 && "number" }, name),
  );
  const lines = rows.map(({ name, facts, before, cells }) => {
    const identity = el("span", { class: "muted" }, facts.filter(Boolean).join(", "));
    return el("tr", {}, el("th", { scope: "row" }, name, " ", identity), drawShare(before), ...cells);
  });
  const table = el("table", {}, el("thead", {}, el("tr", {}, ...headings)), el("tbody", {}, ...lines));
  return el("div", { class: "scroll", role: "group", "aria-label": "Changes", tabindex: 0 }, table);
}

/** @type {(grade: Scored | null, kind?: string) => HTMLElement} */
export const drawShare = (grade, kind = "") => el("td", { class: `number ${kind}` }, formatShare(grade));

/** @param {ChangedGrade[]} changes */
function drawChanges(changes) {
  const withCourses = new Set(changes.map(({ course }) => course)).size > 1;
  const rows = changes.map(({ id, name, course_name, before, after, effect }) => ({
    name,
    facts: [id, withCourses && course_name],
    before,
    cells: [drawShare(after, KINDS[effect])],
  }));
  return [
    el("p", { id: "effects" }, `${count(changes.length, "grade")} would change.`),
    drawGradeTable(rows),
  ];
}

/** Return nothing if there is nothing to confirm.
 * @param {Preview} preview */
export const drawPreview = ({ warnings = [], changed_grades: changes = [] }) => [
  ...warnings.map((text) => el("p", { class: "remark" }, ...drawText(text))),
  ...(changes.length ? drawChanges(changes) : []),
];
