// Draws the gateway's preview of a change: its warnings, and whose grades would change.

import { el } from "./dom.js";
import { formatShare } from "./grade-notes.js";
import { drawText } from "./hints.js";
import { count } from "./text.js";

/** @typedef {{warnings: string[], changed_grades: ChangedGrade[]}} Preview */

/** @type {Record<ChangedGrade["effect"], string>} */
const KINDS = { none: "", gains: "good", loses: "bad", "new maximum": "" };

/** @param {ChangedGrade[]} changes */
function drawChanges(changes) {
  const withCourses = new Set(changes.map(({ course }) => course)).size > 1;
  /** @param {ChangedGrade} change */
  const drawRow = ({ id, name, course_name, before, after, effect }) => {
    const identity = [id, withCourses && course_name].filter(Boolean).join(", ");
    return el(
      "tr",
      {},
      el("th", { scope: "row" }, name, " ", el("span", { class: "muted" }, identity)),
      el("td", { class: "number" }, formatShare(before)),
      el("td", { class: `number ${KINDS[effect]}` }, formatShare(after)),
    );
  };
  const headings = ["Student", "Now", "After"].map((name, index) =>
    el("th", { scope: "col", class: index > 0 && "number" }, name),
  );
  const table = el(
    "table",
    {},
    el("thead", {}, el("tr", {}, ...headings)),
    el("tbody", {}, ...changes.map(drawRow)),
  );
  return [
    el("p", { id: "effects" }, `${count(changes.length, "grade")} would change.`),
    el("div", { class: "scroll", role: "group", "aria-label": "Changes", tabindex: 0 }, table),
  ];
}

/** Return nothing if there is nothing to confirm.
 * @param {Preview} preview */
export const drawPreview = ({ warnings, changed_grades: changes }) => [
  ...warnings.map((text) => el("p", { class: "remark" }, ...drawText(text))),
  ...(changes.length ? drawChanges(changes) : []),
];
